/*
 * An LD_PRELOAD library that makes a local disk behave like a network volume, one volume per process.
 *
 *     cc -O2 -shared -fPIC -o slow-disk.so slow-disk.c -ldl -lpthread
 *
 * It is configured by the environment. A variable that is absent or 0 has no effect.
 *
 *     SLOW_DISK_READ_MICROS   added to each read that reaches the disk; concurrent reads overlap
 *     SLOW_DISK_SYNC_MICROS   added to each fsync and fdatasync
 *     SLOW_DISK_IOPS          the cap on operations per second; a request counts once for each 256 KiB
 *     SLOW_DISK_BYTES         the cap on bytes per second
 *     SLOW_DISK_HANG_FILE     the path of a file; syncs block for as long as it exists
 *
 * Reads and writes share both caps. A read is charged for the bytes that the kernel fetched for it, so direct reads,
 * page cache misses and read-ahead count, and page cache hits do not. A read with Linux AIO is taken to be direct, and
 * its event is delayed instead of its thread. Writes are charged when their file descriptor is synced.
 * Data that is never synced, memory-mapped files and io_uring are not modelled.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "aio-reads.h"

#define OPERATION_BYTES (256 * 1024)
#define WRITEBACK_BYTES (8 * OPERATION_BYTES) /* A sync queues this much at a time, so that reads are interleaved. */
#define BURST_NANOS (SECOND / 50)             /* An idle volume saves up this much of its caps. */
#define MAX_DESCRIPTORS 65536

struct cap {
    int64_t per_second;
    int64_t busy_until; /* guarded by lock */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct cap operations, bandwidth;
static int64_t read_nanos, sync_nanos;
static const char *hang_file;
static _Atomic int64_t unsynced[MAX_DESCRIPTORS];

static int64_t setting(const char *name) {
    const char *text = getenv(name);
    return text ? strtoll(text, NULL, 10) : 0;
}

__attribute__((constructor)) static void configure(void) {
    read_nanos = 1000 * setting("SLOW_DISK_READ_MICROS");
    sync_nanos = 1000 * setting("SLOW_DISK_SYNC_MICROS");
    hang_file = getenv("SLOW_DISK_HANG_FILE");
    operations.per_second = setting("SLOW_DISK_IOPS");
    bandwidth.per_second = setting("SLOW_DISK_BYTES");
}

/* Queues an amount behind all earlier requests, and returns the time at which the cap admits it. */
static int64_t reserve(struct cap *cap, int64_t amount, int64_t now) {
    if (cap->per_second <= 0) return now;
    if (cap->busy_until < now - BURST_NANOS) cap->busy_until = now - BURST_NANOS;
    cap->busy_until += amount * SECOND / cap->per_second;
    return cap->busy_until > now ? cap->busy_until : now;
}

/* Queues a request, and returns the time at which the volume has served it. */
static int64_t schedule(int64_t bytes, int64_t latency_nanos, int64_t now) {
    pthread_mutex_lock(&lock);
    int64_t by_count = reserve(&operations, bytes > 0 ? (bytes - 1) / OPERATION_BYTES + 1 : 1, now);
    int64_t by_size = reserve(&bandwidth, bytes, now);
    pthread_mutex_unlock(&lock);
    return (by_count > by_size ? by_count : by_size) + latency_nanos;
}

static int64_t hold_read(const struct iocb *read, struct io_event *event) {
    int64_t now = now_nanos();
    return event->res > 0 ? schedule(event->res, read_nanos, now) - now : 0;
}

/* Blocks until the volume has served a request. */
static void serve(int64_t bytes, int64_t latency_nanos) {
    int64_t now = now_nanos(), end = schedule(bytes, latency_nanos, now);
    struct timespec time = time_of(end);
    while (end > now && clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) == EINTR) {}
}

/* Returns the bytes that the kernel has read from disks for the calling thread. */
static int64_t fetched(void) {
    struct rusage usage;
    return getrusage(RUSAGE_THREAD, &usage) == 0 ? (int64_t) usage.ru_inblock * 512 : 0;
}

static _Atomic int64_t *unsynced_of(int fd) {
    return &unsynced[(unsigned) fd % MAX_DESCRIPTORS];
}

/* Serves what was written to a descriptor. The last request has the given latency. */
static void write_back(int fd, int64_t latency_nanos) {
    while (hang_file && access(hang_file, F_OK) == 0) usleep(10000);
    int64_t left = atomic_exchange(unsynced_of(fd), 0);
    for (; left > WRITEBACK_BYTES; left -= WRITEBACK_BYTES) serve(WRITEBACK_BYTES, 0);
    serve(left, latency_nanos);
}

#define READ(name, parameters, arguments) \
    ssize_t name parameters { \
        int64_t before = fetched(); \
        ssize_t result = NEXT(name) arguments; \
        int64_t bytes = result < 0 ? 0 : fetched() - before; \
        if (bytes > 0) serve(bytes, read_nanos); \
        return result; \
    }

#define WRITE(name, parameters, arguments) \
    ssize_t name parameters { \
        ssize_t result = NEXT(name) arguments; \
        if (result > 0) *unsynced_of(fd) += result; \
        return result; \
    }

READ(read, (int fd, void *to, size_t count), (fd, to, count))
READ(readv, (int fd, const struct iovec *to, int count), (fd, to, count))
READ(pread, (int fd, void *to, size_t count, off_t at), (fd, to, count, at))
READ(pread64, (int fd, void *to, size_t count, off64_t at), (fd, to, count, at))
READ(readahead, (int fd, off64_t at, size_t count), (fd, at, count))

WRITE(write, (int fd, const void *from, size_t count), (fd, from, count))
WRITE(writev, (int fd, const struct iovec *from, int count), (fd, from, count))
WRITE(pwrite, (int fd, const void *from, size_t count, off_t at), (fd, from, count, at))
WRITE(pwrite64, (int fd, const void *from, size_t count, off64_t at), (fd, from, count, at))

int fsync(int fd) {
    write_back(fd, sync_nanos);
    return NEXT(fsync)(fd);
}

int fdatasync(int fd) {
    write_back(fd, sync_nanos);
    return NEXT(fdatasync)(fd);
}

int sync_file_range(int fd, off64_t at, off64_t count, unsigned flags) {
    write_back(fd, 0);
    return NEXT(sync_file_range)(fd, at, count, flags);
}

int close(int fd) {
    *unsynced_of(fd) = 0;
    return NEXT(close)(fd);
}
