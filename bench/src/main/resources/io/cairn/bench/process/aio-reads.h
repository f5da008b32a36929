/*
 * Lets a preloaded library delay the reads of Linux AIO, or make them fail, without blocking the thread that submits
 * them. Both slow-disk.c and the tests' faulty-disk.c include this file, and define hold_read.
 *
 * The C library has no functions for AIO, so this file replaces syscall. A request goes to the kernel at once. When
 * io_getevents collects its event, the event is held for the time that hold_read returns. A thread then signals the
 * request's eventfd a second time, and the next io_getevents returns the event. Only one thread may use a context.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SECOND INT64_C(1000000000)
#define UNDECIDED INT64_C(-1)
#define POLL_NANOS (SECOND / 1000)

/* The definition of a function that this library hides. */
#define NEXT(name) ({ \
    static void *_Atomic found; \
    if (!found) found = dlsym(RTLD_NEXT, #name); \
    (__typeof__(&name)) found; \
})

/*
 * Returns the nanoseconds for which a completed read is held, or UNDECIDED to be asked again shortly. It may change the
 * result in the event, and must not block.
 */
static int64_t hold_read(const struct iocb *read, struct io_event *event);

struct request {
    struct request *next;
    aio_context_t context;
    struct iocb control; /* a copy, because the caller may reuse its own */
    struct io_event event;
    enum { IN_KERNEL, ASKING, HELD, READY } phase;
    int64_t due; /* the time at which ASKING or HELD ends */
};

static pthread_mutex_t requests_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t requests_changed;
static struct request *requests;    /* guarded by requests_lock, like their fields */
static int64_t next_due = INT64_MAX; /* guarded by requests_lock */

static int64_t now_nanos(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * SECOND + time.tv_nsec;
}

static struct timespec time_of(int64_t nanos) {
    return (struct timespec) {.tv_sec = nanos / SECOND, .tv_nsec = nanos % SECOND};
}

static void decide(struct request *request) {
    int is_read = request->control.aio_lio_opcode == IOCB_CMD_PREAD;
    int64_t nanos = is_read ? hold_read(&request->control, &request->event) : 0;
    request->phase = nanos == UNDECIDED ? ASKING : nanos > 0 ? HELD : READY;
    request->due = now_nanos() + (nanos == UNDECIDED ? POLL_NANOS : nanos);
}

static int is_waiting(const struct request *request) {
    return request->phase == ASKING || request->phase == HELD;
}

static void release(struct request *request) {
    if (request->phase == ASKING) decide(request);
    else request->phase = READY;
    if (request->phase == READY && (request->control.aio_flags & IOCB_FLAG_RESFD)) {
        NEXT(syscall)(SYS_write, (long) request->control.aio_resfd, &(uint64_t) {1}, sizeof(uint64_t));
    }
}

static void *release_when_due(void *unused) {
    pthread_mutex_lock(&requests_lock);
    for (;;) {
        int64_t now = now_nanos();
        next_due = INT64_MAX;
        for (struct request *request = requests; request; request = request->next) {
            if (is_waiting(request) && request->due <= now) release(request);
            if (is_waiting(request) && request->due < next_due) next_due = request->due;
        }
        struct timespec until = time_of(next_due);
        pthread_cond_timedwait(&requests_changed, &requests_lock, &until);
    }
    return unused;
}

static void start_releasing(void) {
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&requests_changed, &monotonic);
    pthread_t thread;
    if (pthread_create(&thread, NULL, release_when_due, NULL) != 0) abort();
}

/* While the kernel has a request, its aio_data points to the struct request. */
static long submit(aio_context_t context, long count, struct iocb **controls) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, start_releasing);
    for (long i = 0; i < count; i++) {
        struct request *request = malloc(sizeof *request);
        if (!request) abort();
        *request = (struct request) {.context = context, .control = *controls[i]};
        controls[i]->aio_data = (uintptr_t) request;
    }
    long accepted = NEXT(syscall)(SYS_io_submit, context, count, controls);
    pthread_mutex_lock(&requests_lock);
    for (long i = 0; i < count; i++) {
        struct request *request = (struct request *) controls[i]->aio_data;
        controls[i]->aio_data = request->control.aio_data;
        if (i < accepted) {
            request->next = requests;
            requests = request;
        } else {
            free(request);
        }
    }
    pthread_mutex_unlock(&requests_lock);
    return accepted;
}

/* Takes all events from the kernel, and returns up to a number of those that are not held. It never waits. */
static long collect(aio_context_t context, long most, struct io_event *events) {
    long count;
    do {
        count = NEXT(syscall)(SYS_io_getevents, context, 0L, most, events, &(struct timespec) {0});
        if (count < 0) return count;
        pthread_mutex_lock(&requests_lock);
        for (long i = 0; i < count; i++) {
            struct request *request = (struct request *) events[i].data;
            request->event = events[i];
            request->event.data = request->control.aio_data;
            decide(request);
            if (is_waiting(request) && request->due < next_due) {
                next_due = request->due;
                pthread_cond_signal(&requests_changed);
            }
        }
        pthread_mutex_unlock(&requests_lock);
    } while (count > 0 && count == most);

    count = 0;
    int64_t now = now_nanos();
    pthread_mutex_lock(&requests_lock);
    for (struct request **link = &requests, *request; (request = *link) && count < most;) {
        int is_due = request->phase == READY || (request->phase == HELD && request->due <= now);
        if (request->context == context && is_due) {
            events[count++] = request->event;
            *link = request->next;
            free(request);
        } else {
            link = &request->next;
        }
    }
    pthread_mutex_unlock(&requests_lock);
    return count;
}

static long get_events(aio_context_t context, long least, long most, struct io_event *events, struct timespec *timeout) {
    int64_t end = timeout ? now_nanos() + timeout->tv_sec * SECOND + timeout->tv_nsec : INT64_MAX;
    for (long count = 0;; usleep(POLL_NANOS / 1000)) {
        long more = collect(context, most - count, events + count);
        if (more < 0) return count > 0 ? count : more;
        count += more;
        if (count >= least || now_nanos() >= end) return count;
    }
}

/* Waits for the reads in progress, as the kernel does, which include the held ones. */
static long destroy(aio_context_t context) {
    long result = NEXT(syscall)(SYS_io_destroy, context);
    for (int is_busy = result == 0; is_busy;) {
        is_busy = 0;
        pthread_mutex_lock(&requests_lock);
        for (struct request **link = &requests, *request; (request = *link);) {
            if (request->context == context && !is_waiting(request)) {
                *link = request->next;
                free(request);
            } else {
                is_busy |= request->context == context;
                link = &request->next;
            }
        }
        pthread_mutex_unlock(&requests_lock);
        if (is_busy) usleep(POLL_NANOS / 1000);
    }
    return result;
}

/* If it points to a value other than 0, the kernel seems to lack AIO. */
static volatile int *refuses_aio;

/* If it points to a value other than 0, io_submit sleeps for each read, as it does for a miss in the page cache. */
static volatile int *submit_blocks;

/* A direct pread64 or openat goes to the function of that name, which the library may have replaced. */
long syscall(long number, ...) {
    long a[6];
    va_list rest;
    va_start(rest, number);
    for (int i = 0; i < 6; i++) a[i] = va_arg(rest, long);
    va_end(rest);
    if (number == SYS_io_setup && refuses_aio && *refuses_aio) {
        errno = ENOSYS;
        return -1;
    }
    for (long i = 0; number == SYS_io_submit && submit_blocks && *submit_blocks && i < a[1]; i++) usleep(1000);
    switch (number) {
        case SYS_io_submit: return submit(a[0], a[1], (struct iocb **) a[2]);
        case SYS_io_getevents: return get_events(a[0], a[1], a[2], (struct io_event *) a[3], (struct timespec *) a[4]);
        case SYS_io_destroy: return destroy(a[0]);
        case SYS_pread64: return pread64((int) a[0], (void *) a[1], a[2], a[3]);
        case SYS_openat: if ((int) a[0] == AT_FDCWD) return open((const char *) a[1], (int) a[2], (mode_t) a[3]);
    }
    return NEXT(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
