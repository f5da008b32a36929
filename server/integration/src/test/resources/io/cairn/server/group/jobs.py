"""A Celery task, and its producer if this file is the program. The argument is the seconds between jobs."""
import itertools
import os
import sys
import time

from celery import Celery
from redis import Redis

BATCH = 100

app = Celery("jobs", broker=os.environ["REDIS_URL"])


@app.task(name="job")
def job(number):
    os.write(1, f"done {number}\n".encode())


def await_worker():
    """Bounds the queue, which would grow without limit on a machine where the worker is slower than the producer."""
    with Redis.from_url(os.environ["REDIS_URL"]) as broker:
        while broker.llen("celery") > BATCH:
            time.sleep(0.1)


if __name__ == "__main__":
    for number in itertools.count():
        try:
            if number % BATCH == 0:
                await_worker()
            job.delay(number)
            print(f"sent {number}", flush=True)
        except Exception as error:
            print(f"failed {error}", flush=True)
        time.sleep(float(sys.argv[1]))
