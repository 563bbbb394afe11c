# Drives explore-service.py: changes the key twice, and gives the service 15 s to follow each time.
for mode in blue green; do
  etcdctl put mode $mode >/dev/null || exit
  for attempt in $(seq 75); do
    grep -qs $mode "$RAFTKV_HOME/mode" && continue 2
    sleep 0.2
  done
  echo "The service has not switched to $mode."
  exit 1
done
