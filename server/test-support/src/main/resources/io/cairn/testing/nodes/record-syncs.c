/*
 * A preloaded library that records what each fsync and fdatasync below $SYNCS_OF makes durable. PowerLoss.java reads
 * the records, which are the files 0, 1, 2, ... in $SYNCS_TO:
 *
 *   record := line (the bytes of a file | a line for each entry of a directory)
 *   line   := ('d' | 'f') ' ' inode ' ' (path | name of the entry) '\n'
 *
 * The path is relative to $SYNCS_OF and starts with '/'. Whatever exists when the process starts is durable, and is
 * recorded first with the path "-". The process also reads a boot ID of its own, so that the next one sees a reboot.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MAX_INODES 65536

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static const char *root, *records;
static char boot_id[PATH_MAX];
static long count;
static ino_t pinned[MAX_INODES];
static int pinned_count;

static void require(int condition, const char *what) {
    if (!condition) {
        perror(what);
        _exit(99);
    }
}

/* Keeps every recorded inode open, so that its number is not reused. Returns 0 if the name no longer exists. */
static int pin(int directory, const char *name, struct stat *status) {
    int fd = openat(directory, name, O_PATH | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) return 0;
    require(fd >= 0 && fstat(fd, status) == 0, name);
    for (int i = 0; i < pinned_count; i++) {
        if (pinned[i] == status->st_ino) return close(fd) == 0;
    }
    require(pinned_count < MAX_INODES, "too many inodes");
    pinned[pinned_count++] = status->st_ino;
    return 1;
}

static int is_dot(const struct dirent *entry) {
    return strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0;
}

static void write_line(FILE *out, const struct stat *status, const char *name) {
    fprintf(out, "%c %lu %s\n", S_ISDIR(status->st_mode) ? 'd' : 'f', status->st_ino, name);
}

/* Returns 0 if an entry was renamed or deleted meanwhile. */
static int write_entries(const char *source, FILE *out) {
    DIR *directory = opendir(source);
    require(directory != NULL, source);
    int is_stable = 1;
    for (struct dirent *entry; is_stable && (entry = readdir(directory));) {
        struct stat status;
        if (!is_dot(entry) && (is_stable = pin(dirfd(directory), entry->d_name, &status))) {
            write_line(out, &status, entry->d_name);
        }
    }
    closedir(directory);
    return is_stable;
}

static int write_bytes(const char *source, FILE *out) {
    static char buffer[65536];
    int fd = openat(AT_FDCWD, source, O_RDONLY | O_CLOEXEC);
    require(fd >= 0, source);
    for (ssize_t length; (length = read(fd, buffer, sizeof buffer)) != 0;) {
        require(length > 0 && fwrite(buffer, 1, length, out) == (size_t) length, source);
    }
    return close(fd) == 0;
}

/* A record appears by a rename, so a kill never leaves a part of one. Returns whether the source is a directory. */
static int record(const char *source, const char *path) {
    char unfinished[PATH_MAX], finished[PATH_MAX];
    snprintf(unfinished, sizeof unfinished, "%s/unfinished", records);
    snprintf(finished, sizeof finished, "%s/%ld", records, count++);
    struct stat status;
    require(pin(AT_FDCWD, source, &status), source);
    for (int is_done = 0; !is_done;) {
        FILE *out = fopen(unfinished, "we");
        require(out != NULL, unfinished);
        write_line(out, &status, path);
        is_done = S_ISDIR(status.st_mode) ? write_entries(source, out) : write_bytes(source, out);
        require(fclose(out) == 0, unfinished);
    }
    require(rename(unfinished, finished) == 0, finished);
    return S_ISDIR(status.st_mode);
}

static void record_tree(const char *source) {
    if (!record(source, "-")) return;
    DIR *directory = opendir(source);
    require(directory != NULL, source);
    for (struct dirent *entry; (entry = readdir(directory));) {
        char child[PATH_MAX];
        snprintf(child, sizeof child, "%s/%s", source, entry->d_name);
        if (!is_dot(entry)) record_tree(child);
    }
    closedir(directory);
}

__attribute__((constructor)) static void start(void) {
    root = getenv("SYNCS_OF");
    records = getenv("SYNCS_TO");
    require(root && records, "SYNCS_OF and SYNCS_TO");
    snprintf(boot_id, sizeof boot_id, "%s/boot_id", records);
    unsetenv("LD_PRELOAD"); /* for child processes */
    record_tree(root);
}

/* The record takes the place of the system call, because the real disk never loses power. */
int fsync(int fd) {
    char link[64], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path - 1);
    path[length > 0 ? length : 0] = 0;
    size_t prefix = strlen(root);
    if (strncmp(path, root, prefix) != 0 || (path[prefix] != 0 && path[prefix] != '/')) return syscall(SYS_fsync, fd);
    pthread_mutex_lock(&lock);
    record(link, path[prefix] ? path + prefix : "/");
    pthread_mutex_unlock(&lock);
    return 0;
}

int fdatasync(int fd) __attribute__((alias("fsync")));

int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    return openat(AT_FDCWD, strcmp(path, "/proc/sys/kernel/random/boot_id") == 0 ? boot_id : path, flags, mode);
}

int open64(const char *path, int flags, ...) __attribute__((alias("open")));
