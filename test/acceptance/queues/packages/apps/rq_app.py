"""Two workers at two nodes, and their client at the third."""
import subprocess
import sys
import time
from datetime import timedelta

from redis import Redis
from rq import Queue, Retry, Worker, get_current_job


def square(number):
    return number * number


def shaky(failures):
    job = get_current_job()
    attempt = job.connection.incr(f"attempts:{job.id}")
    if attempt <= failures:
        raise ValueError("the bank is closed")
    return attempt


def after_first():
    return get_current_job().dependency.return_value() + 1


def until(what, condition):
    end = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < end, f"not within 30 s: {what}"
        time.sleep(0.05)


def result_of(job):
    until(f"{job.description} is finished", lambda: job.is_finished)
    return job.return_value(refresh=True)


def main(redis):
    queue, urgent = Queue(connection=redis), Queue("urgent", connection=redis)
    until("both workers are listed", lambda: Worker.count(connection=redis) == 2)
    jobs = [(urgent if number % 4 == 0 else queue).enqueue("rq_app.square", number) for number in range(20)]
    assert [result_of(job) for job in jobs] == [number * number for number in range(20)]
    first = queue.enqueue_in(timedelta(seconds=1), "rq_app.square", 7)
    assert result_of(queue.enqueue("rq_app.after_first", depends_on=first)) == 50
    assert result_of(queue.enqueue("rq_app.shaky", 2, retry=Retry(max=2))) == 3
    hopeless = queue.enqueue("rq_app.shaky", 1)
    assert "the bank is closed" in hopeless.latest_result(timeout=30).exc_string
    until("the failure is registered", lambda: queue.failed_job_registry.get_job_ids() == [hopeless.id])
    print("20 jobs in two queues, a scheduled job and one that depends on it, retries and a failure")


if __name__ == "__main__":
    # A worker of one queue waits with BLMOVE, and one of several with BLPOP.
    workers = [
        subprocess.Popen([sys.executable, "-m", "rq.cli", "worker", "--url", url, *words], stdout=sys.stderr)
        for url, words in zip(sys.argv[2:], [["--with-scheduler", "default"], ["urgent", "default"]])
    ]
    try:
        main(Redis.from_url(sys.argv[1]))
    finally:
        for worker in workers:
            worker.terminate()
        for worker in workers:
            worker.wait(30)
