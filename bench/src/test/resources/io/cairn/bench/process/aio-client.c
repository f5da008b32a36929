/*
 * aio-client FILE COUNT PAUSE_MILLIS: submits reads of the first pages of a file together, with Linux AIO. Once the
 * kernel has completed them, it collects events, pauses, and collects the others, sleeping on an eventfd if it has to.
 * It prints how many it had after the pause, and the milliseconds until it had all. Page N must begin with the byte N.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { PAGE = 4096, MAX_READS = 64, NO_AIO = 77 };

static char pages[MAX_READS][PAGE];
static aio_context_t context;

static long millis(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static long await(int signal) {
    eventfd_t count;
    if (eventfd_read(signal, &count) != 0) exit(2);
    return (long) count;
}

static long collect(void) {
    struct io_event events[MAX_READS];
    long count = syscall(SYS_io_getevents, context, 0L, (long) MAX_READS, events, &(struct timespec) {0});
    if (count < 0) exit(3);
    for (long i = 0; i < count; i++) {
        if (events[i].res != PAGE || pages[events[i].data][0] != (char) events[i].data) exit(4);
    }
    return count;
}

int main(int argc, char **argv) {
    if (syscall(SYS_io_setup, (long) MAX_READS, &context) != 0) return NO_AIO;
    int file = syscall(SYS_openat, AT_FDCWD, argv[1], O_RDONLY, 0), signal = eventfd(0, 0);
    long count = atol(argv[2]), started = millis();
    struct iocb controls[MAX_READS], *pointers[MAX_READS];
    for (long i = 0; i < count; i++) {
        controls[i] = (struct iocb) {.aio_data = i, .aio_fildes = file, .aio_buf = (uintptr_t) pages[i],
                .aio_nbytes = PAGE, .aio_offset = i * PAGE, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = signal};
        pointers[i] = &controls[i];
    }
    if (syscall(SYS_io_submit, context, count, pointers) != count) return 5;
    for (long completed = 0; completed < count;) completed += await(signal);
    long done = collect();
    usleep(1000 * atol(argv[3]));
    long after_pause = done += collect();
    for (; done < count; done += collect()) await(signal);
    printf("%ld %ld\n", after_pause, millis() - started);
    return syscall(SYS_io_destroy, context) == 0 ? 0 : 6;
}
