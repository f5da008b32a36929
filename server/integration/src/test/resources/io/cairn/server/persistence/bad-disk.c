/*
 * A preloaded library that injects disk faults. A fault is active while its file exists in the directory $BAD_DISK.
 * See BadDisk.java.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static int told(const char *what) {
    char path[4096];
    snprintf(path, sizeof path, "%s/%s", getenv("BAD_DISK"), what);
    return access(path, F_OK) == 0;
}

/* The file of the fault contains an error number, and a part of the path of the affected files. */
static int refused(const char *what, int fd) {
    char path[4096], link[64], file[4096], part[256];
    int number;
    snprintf(path, sizeof path, "%s/%s", getenv("BAD_DISK"), what);
    FILE *told = fopen(path, "r");
    if (!told) return 0;
    int read = fscanf(told, "%d %255s", &number, part);
    fclose(told);
    if (read != 2) return 0;
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, file, sizeof file - 1);
    file[length > 0 ? length : 0] = 0;
    if (!strstr(file, part)) return 0;
    errno = number;
    return 1;
}

ssize_t pread64(int fd, void *into, size_t bytes, off_t at) {
    char link[64], file[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, file, sizeof file);
    if (length > 4 && memcmp(file + length - 4, ".sst", 4) == 0) {
        while (told("hangs")) usleep(1000);
        if (told("fails")) {
            errno = EIO;
            return -1;
        }
    }
    return at < 512 && refused("unreadable", fd) ? -1 : syscall(SYS_pread64, fd, into, bytes, at);
}

ssize_t pread(int fd, void *into, size_t bytes, off_t at) {
    return pread64(fd, into, bytes, at);
}

ssize_t write(int fd, const void *from, size_t bytes) {
    return fd > 2 && refused("refuses", fd) ? -1 : syscall(SYS_write, fd, from, bytes);
}

ssize_t pwrite64(int fd, const void *from, size_t bytes, off_t at) {
    return refused("refuses", fd) ? -1 : syscall(SYS_pwrite64, fd, from, bytes, at);
}

ssize_t writev(int fd, const struct iovec *from, int parts) {
    return refused("refuses", fd) ? -1 : syscall(SYS_writev, fd, from, parts);
}

int fdatasync(int fd) {
    return refused("unsynced", fd) ? -1 : syscall(SYS_fdatasync, fd);
}

int fsync(int fd) {
    return refused("unsynced", fd) ? -1 : syscall(SYS_fsync, fd);
}

/* Deleting the file "direct-expected" shows the test that an SST file was opened for direct I/O and refused. */
int open64(const char *file, int flags, ...) {
    va_list arguments;
    va_start(arguments, flags);
    int mode = va_arg(arguments, int);
    va_end(arguments);
    if ((flags & O_DIRECT) && told("buffered")) {
        char path[4096];
        snprintf(path, sizeof path, "%s/direct-expected", getenv("BAD_DISK"));
        if (strstr(file, ".sst")) unlink(path);
        errno = EINVAL;
        return -1;
    }
    return syscall(SYS_openat, AT_FDCWD, file, flags, mode);
}

int open(const char *file, int flags, ...) __attribute__((alias("open64")));
