# A service that copies the key `mode` into a file, and starts over after any error. It looks right, but a watch of
# etcd3gw 2.0.0 hangs when its connection breaks: https://github.com/dims/etcd3-gateway/issues/13
# Run: raftkv-tui explore --driver 'sh explore-driver.sh' -- python3 explore-service.py
import os
import time
from pathlib import Path

from etcd3gw.client import Etcd3Client

host, port = os.environ['ETCDCTL_ENDPOINTS'].split(',')[0].rsplit(':', 1)
etcd = Etcd3Client(host, int(port), api_path='/v3/')
copy = Path(os.environ['RAFTKV_HOME'], 'mode')

while True:
    try:
        events, cancel = etcd.watch('mode')
        copy.write_bytes(b''.join(etcd.get('mode')))
        for event in events:
            copy.write_bytes(event['kv']['value'])
    except Exception as error:
        print('starting over after', type(error).__name__, flush=True)
        time.sleep(0.1)
