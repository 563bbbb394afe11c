# Counts one visit, and tries again after an error. If only the reply was lost, it counts twice.
# Run: raftkv-tui explore -- python3 explore-counter.py
# With the argument `careful`, it marks the visit in the same transaction, and passes.
import os
import sys
import time

import etcd3

host, port = os.environ['ETCDCTL_ENDPOINTS'].split(',')[0].rsplit(':', 1)
etcd = etcd3.client(host, int(port), timeout=5)
is_careful = 'careful' in sys.argv


def count(visit):
    value, meta = etcd.get('visits')
    if is_careful and etcd.get(visit)[0] is not None:
        return True
    txn = etcd.transactions
    steps = [txn.put('visits', str(int(value or 0) + 1))] + ([txn.put(visit, '')] if is_careful else [])
    return etcd.transaction([txn.mod('visits') == (meta.mod_revision if meta else 0)], steps, [])[0]


def repeat_until_done(work):
    while True:
        try:
            if result := work():
                return result
        except etcd3.exceptions.Etcd3Exception as error:
            print('trying again after', type(error).__name__)
            time.sleep(0.1)


repeat_until_done(lambda: count('visit/1'))
visits = repeat_until_done(lambda: etcd.get('visits'))[0].decode()
print('visits:', visits)
sys.exit(0 if visits == '1' else 1)
