#!/usr/bin/env bash
# Gives the files of `init --for kubernetes` to a real kube-apiserver, which keeps its objects in a node of this store.
# No pod runs. It needs a build, and kube-apiserver, kubectl and openssl on the PATH.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
cd "$work"
export RAFTKV_HOME=$work/home
rk() { node "$root/bin/raftkv-tui.js" "$@"; }
server=
trap '[ -z "$server" ] || kill -KILL "$server"; rk stop >/dev/null; rm -rf "$work"' EXIT

rk start 1 --detach --quiet --etcd-api --etcd-no-login >/dev/null
eval "$(rk env)"
port=$(node -e 'const server = net.createServer().listen(0, "127.0.0.1", () => { console.log(String(server.address().port)); server.close(); })')
token=$(openssl rand -hex 16)
echo "$token,admin,1,system:masters" >tokens
openssl genrsa -out accounts.key 2048 2>/dev/null
kube-apiserver --etcd-servers "http://$ETCDCTL_ENDPOINTS" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$port" \
  --endpoint-reconciler-type none --cert-dir . --service-cluster-ip-range 10.96.0.0/24 --token-auth-file tokens \
  --authorization-mode RBAC --service-account-issuer https://127.0.0.1 --service-account-key-file accounts.key \
  --service-account-signing-key-file accounts.key >log 2>&1 &
server=$!
disown
k() {
  kubectl --kubeconfig /dev/null --cache-dir cache --server "https://127.0.0.1:$port" --certificate-authority apiserver.crt \
    --token "$token" --namespace shop --warnings-as-errors "$@"
}
until k get --raw /readyz >/dev/null 2>&1; do
  [ $SECONDS -lt 180 ] && kill -0 "$server" || { tail -n 5 log; exit 1; }
  sleep 1
done

k create namespace shop
k label namespace shop pod-security.kubernetes.io/{enforce,warn}=restricted
k create serviceaccount default
rk init --for kubernetes --namespace shop --etcd-api --quota 1GiB --out kv >/dev/null
k apply --validate=strict -k kv

echo '== The pod, as the controller would create it, meets the restricted security standard.'
k get statefulset kv -o json | node -e '
  const { template } = JSON.parse(fs.readFileSync(0)).spec;
  template.spec.volumes.push({ name: "data", persistentVolumeClaim: { claimName: "data-kv-0" } });
  console.log(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "kv-0" }, spec: template.spec }));
' | k create --validate=strict -f -

echo '== New certificates change the Secret, and restart no pod.'
rk renew --cluster ./kv >/dev/null
k apply --validate=strict -k kv
k get secret kv -o 'jsonpath={.data.kv-1\.node\.crt}' | openssl base64 -d -A | cmp - kv/kv-1/node.crt
[ "$(k get statefulset kv -o 'jsonpath={.metadata.generation}')" = 1 ]

echo '== Another image and other members are valid updates.'
sed -i.old 's/image: .*/image: raftkv-tui:next/' kv/kubernetes.yaml
sed -i.old 's/kv-0/kv-3/g' kv/access.json
rk renew --cluster ./kv >/dev/null
k apply --validate=strict -k kv
[ "$(k get statefulset kv -o 'jsonpath={.spec.ordinals.start} {.spec.replicas}')" = '1 3' ]

strategy() { k get statefulset "$1" -o 'jsonpath={.spec.updateStrategy.type}'; }

echo "== The manual's patch and lines turn rollouts off, also for a StatefulSet that is created again."
page=$root/docs/operate/containers.md
[ "$(strategy kv)" = RollingUpdate ]
eval "$(sed -n 's/^kubectl -n shop patch /k patch /p' "$page")"
sed -n '/^```yaml/,/^```$/p' "$page" | sed '1d;$d' >lines
sed -i.old '/minReadySeconds/r lines' kv/kubernetes.yaml
k apply --validate=strict -k kv
[ "$(strategy kv)" = OnDelete ]
k delete statefulset kv
k apply --validate=strict -k kv
[ "$(strategy kv)" = OnDelete ]

echo '== So does init --manual-rollout.'
rk init --for kubernetes --manual-rollout --namespace shop --out manual >/dev/null
k apply --validate=strict -k manual
[ "$(strategy manual)" = OnDelete ]
echo 'kube-apiserver accepts the deployment.'
