package io.cairn.platform.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * A {@link Directory} in the file system.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FsDirectory implements Directory {
    private final Path path;
    private final boolean isUncached;

    private FsDirectory(Path path, boolean isUncached) {
        this.path = path;
        this.isUncached = isUncached;
    }

    /** Opens the directory at {@code path}, creating it and any missing parents. */
    public static FsDirectory open(Path path) throws IOException {
        LocalFiles.createDirectories(path);
        return new FsDirectory(path, false);
    }

    /** Returns the directory at {@code path} without creating it, for a reader that must not change anything. */
    public static FsDirectory existing(Path path) {
        return new FsDirectory(path, false);
    }

    /** Like {@link #existing}, but {@link #openRead} bypasses the page cache where the file system allows it. */
    public static FsDirectory uncached(Path path) {
        return new FsDirectory(path, true);
    }

    @Override
    public Directory withoutCache() {
        return uncached(path);
    }

    @Override
    public List<String> list() throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file.getFileName().toString())
                    .toList();
        }
    }

    @Override
    public long size(String name) throws IOException {
        return Files.size(path.resolve(name));
    }

    @Override
    public OpenFile create(String name) throws IOException {
        return open(
                name,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE);
    }

    @Override
    public OpenFile openWrite(String name) throws IOException {
        return open(name, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    @Override
    public OpenFile openRead(String name) throws IOException {
        return isUncached ? UncachedFile.open(path.resolve(name)) : open(name, StandardOpenOption.READ);
    }

    private OpenFile open(String name, StandardOpenOption... options) throws IOException {
        Path file = path.resolve(name);
        return new FsFile(file, FileChannel.open(file, options));
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(path.resolve(name));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(path.resolve(from), path.resolve(to), StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void link(String name, Directory other) throws IOException {
        Path source = path.resolve(name);
        Path target = ((FsDirectory) other).path.resolve(name);
        try {
            Files.createLink(target, source);
        } catch (FileSystemException e) {
            // If the cause is anything but a lack of hard links, the copy fails with it too.
            Files.copy(source, target);
            LocalFiles.sync(target);
        }
    }

    @Override
    public void sync() throws IOException {
        LocalFiles.sync(path);
    }

    @Override
    public Closeable lock(String name) throws IOException {
        FileChannel channel = FileChannel.open(path.resolve(name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            FileLock lock = channel.tryLock();
            if (lock != null) {
                return channel;
            }
        } catch (OverlappingFileLockException e) {
            channel.close();
            throw new IOException("The WAL in " + path + " is already open in this process", e);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
        channel.close();
        throw new IOException("The WAL in " + path + " is open in another process");
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
