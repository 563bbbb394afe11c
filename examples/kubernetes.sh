#!/usr/bin/env bash
# Runs a kube-apiserver on three nodes, kills their leader, and continues. Everything is on loopback and deleted at the end.
# Needs raftkv-tui, kube-apiserver, kubectl and openssl. Run: bash kubernetes.sh [--stay]
set -euo pipefail
dir=$(mktemp -d)
port=${PORT:-6443}
export RAFTKV_HOME=$dir/clusters KUBECONFIG=$dir/kubeconfig KUBECACHEDIR=$dir/cache
trap 'kill -9 $(jobs -p) 2>/dev/null || true; wait 2>/dev/null; raftkv-tui stop; rm -rf "$dir"' EXIT

raftkv-tui start 3 --etcd-api --detach --quiet >/dev/null
eval "$(raftkv-tui env)"

openssl rand -hex 16 >"$dir/token"
echo "$(cat "$dir/token"),admin,1,system:masters" >"$dir/tokens"
openssl genrsa -out "$dir/accounts.key" 2048 2>/dev/null
kube-apiserver --etcd-servers "https://${ETCDCTL_ENDPOINTS//,/,https://}" \
  --etcd-cafile "$ETCDCTL_CACERT" --etcd-certfile "$ETCDCTL_CERT" --etcd-keyfile "$ETCDCTL_KEY" \
  --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$port" --cert-dir "$dir" \
  --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24 \
  --token-auth-file "$dir/tokens" --authorization-mode RBAC --service-account-issuer https://127.0.0.1 \
  --service-account-key-file "$dir/accounts.key" --service-account-signing-key-file "$dir/accounts.key" >"$dir/log" 2>&1 &
server=$!
{
  kubectl config set-cluster demo --server "https://127.0.0.1:$port" --certificate-authority "$dir/apiserver.crt"
  kubectl config set users.admin.tokenFile "$dir/token"
  kubectl config set-context demo --cluster demo --user admin
  kubectl config use-context demo
} >/dev/null

echo 'waiting for kube-apiserver'
until kubectl get namespace default >/dev/null 2>&1; do
  kill -0 "$server" 2>/dev/null && [ "$SECONDS" -lt 180 ] || { tail -n 5 "$dir/log"; exit 1; }
  sleep 1
done

kubectl create configmap demo --from-literal state=before
raftkv-tui fault kill leader
kubectl patch configmap demo -p '{"data": {"state": "after"}}'
kubectl get configmap demo -o jsonpath='{.data.state}{"\n"}'
raftkv-tui fault heal

if [ "${1:-}" = --stay ]; then
  echo "In other terminals:  raftkv-tui attach --write --home $RAFTKV_HOME"
  echo "                     kubectl --kubeconfig $KUBECONFIG get configmaps --watch"
  read -rp 'Press Enter to stop. '
fi
