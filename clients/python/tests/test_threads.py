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
