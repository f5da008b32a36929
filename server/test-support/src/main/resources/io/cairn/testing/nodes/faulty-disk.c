/*
 * A preloaded library that makes the files below $FAULTY_DIRECTORY behave like those of a faulty volume. The first byte
 * of the file $FAULTY_STATE selects the fault, and can change at any time. The second one counts down the syncs that
 * still complete before the others hang. The process reads its boot ID from the file $FAULTY_BOOT_ID, so that a test can
 * simulate a reboot. Four integers follow, for reads, writes, syncs and the standard output and error: the delay of each
 * call in milliseconds, or HANGS or FAILS. The file ends with a struct file_fault. See FaultyDisk.java.
 * The faults of reads also apply to Linux AIO, where they delay or change the event, and block no thread.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dlfcn.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "aio-reads.h"

/* In the order of FaultyDisk.State. */
enum { GOOD, HUNG, SYNCS_HUNG, FAILING, FULL, NEARLY_FULL };

/* In the order of FaultyDisk.Call. */
enum { READ, WRITE, SYNC, LOG, CALLS };
enum { HANGS = -1, FAILS = -2 };

/* A fault of the files whose path contains a text. */
struct file_fault {
    int refuses_direct;    /* for all files */
    int refused_sst_files; /* counts the SST files that were opened for direct I/O and refused */
    int error;             /* an error number, HANGS, or 0 for no fault */
    int call;
    int end_offset;        /* if it is not 0, only reads that start below it are affected */
    int refuses_aio;       /* for all files */
    int ignores_direct;    /* for all files */
    char path_part[256];
};

static volatile struct file_fault *fault;
static volatile char *state;
static volatile int *delays;
static const char *directory, *boot_id;

__attribute__((constructor)) static void start(void) {
    directory = getenv("FAULTY_DIRECTORY");
    boot_id = getenv("FAULTY_BOOT_ID");
    size_t size = (1 + CALLS) * sizeof(int) + sizeof *fault;
    void *mapped = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, openat(AT_FDCWD, getenv("FAULTY_STATE"), O_RDWR), 0);
    if (!directory || !boot_id || mapped == MAP_FAILED) {
        perror("faulty-disk");
        _exit(99);
    }
    delays = (int *) mapped + 1;
    fault = (volatile struct file_fault *) (delays + CALLS);
    refuses_aio = &fault->refuses_aio;
    submit_blocks = &fault->ignores_direct;
    state = mapped;
    unsetenv("LD_PRELOAD"); /* for child processes */
}

static int is_affected(const char *path) {
    return state && strncmp(path, directory, strlen(directory)) == 0;
}

/* Returns whether a descriptor is that of an affected file, whose path it stores. */
static int is_affected_file(int fd, char path[PATH_MAX]) {
    char link[64];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, PATH_MAX - 1);
    path[length > 0 ? length : 0] = 0;
    return is_affected(path);
}

static int has_file_fault(const char *path, int call, off64_t offset) {
    return fault->error && fault->call == call && strstr(path, (const char *) fault->path_part)
            && (!fault->end_offset || offset < fault->end_offset);
}

static int64_t hold_read(const struct iocb *read, struct io_event *event) {
    char path[PATH_MAX];
    if (!state || (!fault->error && !delays[READ]) || !is_affected_file(read->aio_fildes, path)) return 0;
    if (has_file_fault(path, READ, read->aio_offset)) {
        int error = fault->error;
        if (error > 0) event->res = -error;
        return error == HANGS ? UNDECIDED : 0;
    }
    int millis = delays[READ];
    if (millis == FAILS) event->res = -EIO;
    return millis == HANGS ? UNDECIDED : millis > 0 ? millis * (SECOND / 1000) : 0;
}

/* Delays a call. Returns 0, with errno set, if it must fail. */
static int delay(int call) {
    int millis;
    while ((millis = delays[call]) == HANGS) usleep(20000);
    if (millis > 0) usleep(millis * 1000);
    if (millis == FAILS) errno = EIO;
    return millis != FAILS;
}

/* Blocks while the volume hangs. Returns 0, with errno set, if the call must fail. */
static int admit_at(int fd, int call, off64_t offset) {
    if (state && call == WRITE && (fd == STDOUT_FILENO || fd == STDERR_FILENO)) return delay(LOG);
    if (!state || (!fault->error && !delays[call] && (*state == GOOD || call == READ))) return 1;
    char path[PATH_MAX];
    if (!is_affected_file(fd, path)) return 1;
    if (has_file_fault(path, call, offset)) {
        int error;
        while ((error = fault->error) == HANGS) usleep(1000);
        if (error) errno = error;
        return !error;
    }
    if (delays[call] || call == READ) return delay(call);
    int is_sync = call == SYNC;
    for (char left; is_sync && (left = state[1]) > 0;) {
        if (__sync_bool_compare_and_swap(state + 1, left, left - 1)) return 1;
    }
    char now;
    while ((now = *state) == HUNG || (now == SYNCS_HUNG && is_sync)) usleep(10000);
    if (now != FAILING && (now != FULL || is_sync)) return 1;
    errno = now == FAILING ? EIO : ENOSPC;
    return 0;
}

static int admit(int fd, int call) {
    return admit_at(fd, call, 0);
}

ssize_t pread64(int fd, void *bytes, size_t count, off64_t offset) {
    return admit_at(fd, READ, offset) ? NEXT(syscall)(SYS_pread64, fd, bytes, count, offset) : -1;
}

ssize_t pread(int fd, void *bytes, size_t count, off_t offset) {
    return pread64(fd, bytes, count, offset);
}

ssize_t sendfile64(int to, int from, off64_t *offset, size_t count) {
    return admit(from, READ) ? NEXT(syscall)(SYS_sendfile, to, from, offset, count) : -1;
}

ssize_t write(int fd, const void *bytes, size_t count) {
    return admit(fd, WRITE) ? NEXT(syscall)(SYS_write, fd, bytes, count) : -1;
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    return admit(fd, WRITE) ? NEXT(syscall)(SYS_writev, fd, parts, count) : -1;
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t offset) {
    return admit(fd, WRITE) ? NEXT(syscall)(SYS_pwrite64, fd, bytes, count, offset) : -1;
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t offset) {
    return pwrite64(fd, bytes, count, offset);
}

int fsync(int fd) {
    return admit(fd, SYNC) ? NEXT(syscall)(SYS_fsync, fd) : -1;
}

int fdatasync(int fd) {
    return admit(fd, SYNC) ? NEXT(syscall)(SYS_fdatasync, fd) : -1;
}

int statvfs64(const char *path, struct statvfs64 *volume) {
    int (*real)(const char *, struct statvfs64 *) = dlsym(RTLD_NEXT, "statvfs64");
    int result = real(path, volume);
    if (result == 0 && is_affected(path) && *state >= FULL) {
        volume->f_bavail = volume->f_bfree = *state == FULL ? 0 : (16 << 20) / volume->f_frsize;
    }
    return result;
}

/* The two structures are the same on 64-bit systems. */
int statvfs(const char *path, struct statvfs *volume) {
    return statvfs64(path, (struct statvfs64 *) volume);
}

int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    if (state && (flags & O_DIRECT) && fault->refuses_direct) {
        if (strstr(path, ".sst")) __sync_fetch_and_add(&fault->refused_sst_files, 1);
        errno = EINVAL;
        return -1;
    }
    if (state && fault->ignores_direct) flags &= ~O_DIRECT;
    return openat(AT_FDCWD, boot_id && strcmp(path, "/proc/sys/kernel/random/boot_id") == 0 ? boot_id : path, flags, mode);
}

int open64(const char *path, int flags, ...) __attribute__((alias("open")));
