import threading

from conftest import WAIT

from seriatim._threads import ThreadPool


def test_functions_that_block_delay_no_other():
    pool, all_running = ThreadPool(), threading.Barrier(51)
    pool.submit_all([lambda: all_running.wait(WAIT)] * 50)
    assert all_running.wait(WAIT) in range(51)
    pool.close()


def test_reuses_its_threads_and_loses_no_function():
    pool, threads, done = ThreadPool(4), set(), threading.Semaphore(0)

    def work():
        threads.add(threading.current_thread())
        done.release()

    for count in range(1, 100):
        pool.submit_all([work] * (count % 7))
        assert all(done.acquire(timeout=WAIT) for _ in range(count % 7))
    pool.close()
    assert len(threads) <= 4
    for thread in threads:
        thread.join(WAIT)
        assert not thread.is_alive()


def test_a_pool_works_after_a_fork(program):
    child = program("""
import os, threading, time
pool, done = seriatim._threads.ThreadPool(), threading.Semaphore(0)
pool.submit(done.release)
done.acquire()
while not pool._idle:
    time.sleep(0)
if os.fork() == 0:
    pool.submit(done.release)
    os._exit(0 if done.acquire(timeout=10) else 1)
sys.exit(os.wait()[1] != 0)
""")
    assert child.wait(WAIT) == 0
