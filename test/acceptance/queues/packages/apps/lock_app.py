"""redis-py's lock, with a client at each node."""
import sys
from concurrent.futures import ThreadPoolExecutor

from redis import Redis
from redis.exceptions import LockNotOwnedError

clients = [Redis.from_url(url) for url in sys.argv[1:]]


def deposit(redis):
    for _ in range(10):
        with redis.lock("account", timeout=30, sleep=0.01, blocking_timeout=30):
            redis.set("savings", int(redis.get("savings") or 0) + 1)


with ThreadPoolExecutor() as pool:
    list(pool.map(deposit, clients))
assert clients[0].get("savings") == b"30"

first, second = (redis.lock("report", timeout=30, sleep=0.01) for redis in clients[:2])
assert first.acquire() and not second.acquire(blocking=False)
assert first.extend(30) and clients[2].pttl("report") > 30_000
assert first.reacquire() and clients[2].pttl("report") <= 30_000
assert first.extend(0.1, replace_ttl=True) and second.acquire(blocking_timeout=30)
try:
    first.release()
    raise AssertionError("a lock that has expired was released")
except LockNotOwnedError:
    assert second.owned()
print("it guards 30 increments, is extended, expires, and is released only by its owner")
