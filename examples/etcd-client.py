# A key, a transaction, a lease and a watch through etcd's API, with the package etcd3.
# Run: raftkv-tui start 3 --etcd-api --detach; eval "$(raftkv-tui env)"; python3 etcd-client.py
import os

import etcd3

host, port = os.environ['ETCDCTL_ENDPOINTS'].split(',')[0].rsplit(':', 1)
etcd = etcd3.client(
    host, int(port),
    ca_cert=os.environ.get('ETCDCTL_CACERT'),
    cert_cert=os.environ.get('ETCDCTL_CERT'),
    cert_key=os.environ.get('ETCDCTL_KEY'),
)

events, cancel = etcd.watch_prefix('jobs/')
etcd.put('jobs/1', 'queued')
print('claimed:', etcd.replace('jobs/1', 'queued', 'running'))
etcd.put('jobs/1/worker', 'ann', lease=etcd.lease(2))

for event in events:
    print(type(event).__name__, event.key.decode(), event.value.decode())
    if isinstance(event, etcd3.events.DeleteEvent):  # the lease has expired
        cancel()
