# Sourced by .ci/run. Runs its steps, and counts their results.
passed=0
failed=0
logs=$(mktemp -d)
output=$logs/tests
names=()
pids=()
trap 'for pid in $(jobs -p); do kill -- "-$pid" || kill "$pid"; done 2>/dev/null; rm -r "$logs"' EXIT

# Tests print their own count as the last line; a suite that dies without one has failed.
run_tests() {
  local count more_passed more_failed
  "$@" 2>&1 | tee "$logs/suite"
  cat "$logs/suite" >>"$output"
  count=$(grep -aE '^[0-9]+ passed, [0-9]+ failed$' "$logs/suite" | tail -n 1)
  [ -n "$count" ] || echo 'FAILED npm test: it ended without a count' >>"$output"
  read -r more_passed _ more_failed _ <<<"${count:-0 passed, 1 failed}"
  passed=$((passed + more_passed))
  failed=$((failed + more_failed))
}

proof() {
  local name=$1
  shift
  echo "== $name"
  # A pipeline would run it in a subshell, which cannot wait for the proofs that this shell has started.
  "$@" >"$logs/proof" 2>&1
  local status=$?
  cat "$logs/proof"
  if [ "$status" = 0 ]; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    echo "FAILED $name" >>"$output"
    tail -n 12 "$logs/proof" >>"$logs/causes"
  fi
}

# Starts a proof that gets only the processor time which real clusters leave unused. Linux divides that time between sessions
# first, and each node has a session of its own. So the proof gets one too, with the lowest priority.
start_proof() {
  local name=$1 session=()
  shift
  if command -v setsid >/dev/null; then
    session=(setsid sh -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec "$@"' sh)
  fi
  ${session[@]+"${session[@]}"} nice -n 19 "$@" >"$logs/${#pids[@]}" 2>&1 </dev/null &
  names+=("$name")
  pids+=($!)
}

await_proof() {
  wait "${pids[$1]}"
  local status=$?
  cat "$logs/$1"
  return "$status"
}

await_proofs() {
  for at in "${!pids[@]}"; do proof "${names[$at]}" await_proof "$at"; done
}

# The skipped tests and the failures are repeated, so that the end of a long log names them.
finish() {
  grep -a '^SKIPPED ' "$output"
  [ ! -f "$logs/causes" ] || cat "$logs/causes"
  grep -a '^FAILED ' "$output"
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ]
}
