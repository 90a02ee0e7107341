"""A worker at one node, and its client at another. The nodes are both the broker and the store of results."""
import os
import subprocess
import sys
import time

from celery import Celery, chain, chord

URL = os.environ.get("WORKER_URL") or sys.argv[1]
app = Celery("celery_app", broker=URL, backend=URL)


@app.task(name="add")
def add(a, b):
    return a + b


@app.task(name="total")
def total(numbers):
    return sum(numbers)


@app.task(name="now")
def now():
    return time.time()


@app.task(name="shaky", bind=True, max_retries=2, default_retry_delay=0.1, acks_late=True)
def shaky(self, failures):
    if self.request.retries < failures:
        raise self.retry(exc=ValueError("the bank is closed"))
    return self.request.retries


def main():
    sums = [add.delay(number, number) for number in range(50)]
    assert [each.get(timeout=60) for each in sums] == list(range(0, 100, 2))
    assert chain(add.s(1, 2), add.s(30), add.s(400))().get(timeout=30) == 433
    assert chord([add.s(number, 1) for number in range(10)])(total.s()).get(timeout=30) == 55
    assert shaky.delay(2).get(timeout=30) == 2
    assert repr(shaky.delay(3).get(timeout=30, propagate=False)) == "ValueError('the bank is closed')"
    start = time.time()
    assert now.apply_async(countdown=0.5).get(timeout=30) >= start + 0.5
    assert [list(reply.values()) for reply in app.control.ping(timeout=30, limit=1)] == [[{"ok": "pong"}]]
    print("50 tasks, a chain, a chord, retries, a failure, a countdown, and a ping of the worker")


if __name__ == "__main__":
    worker = subprocess.Popen(
        [sys.executable, "-m", "celery", "-A", "celery_app", "worker", "--pool=threads", "--concurrency=4"],
        env={**os.environ, "WORKER_URL": sys.argv[2]},
        stdout=sys.stderr,
    )
    try:
        main()
    finally:
        worker.kill()
