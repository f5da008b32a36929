package io.cairn.platform;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.function.Function;

/**
 * The operating system, and everything that Cairn does differently on one.
 *
 * <p>Linux is the system for production and has every feature. The others are for development. The choice depends only
 * on the name of the system and never on a failed call, so an error on Linux cannot select a weaker behaviour. Code that
 * reads optional figures from {@code /proc} or {@code /sys} must work without those files, and needs no case here.
 *
 * <p><i>Immutable.</i>
 */
public enum Platform {
    LINUX,
    /** macOS, or another Unix system without Linux's {@code /proc}. */
    UNIX,
    WINDOWS;

    private static final String NAME = System.getProperty("os.name");

    /** The system of this process. */
    public static final Platform CURRENT = named(NAME);

    /** The encoding in which the JDK exchanges file names and error texts with the C library. */
    static final Charset NATIVE_ENCODING = nativeEncoding();

    /** The system with the given value of {@code os.name}. */
    static Platform named(String name) {
        return name.equals("Linux") ? LINUX : name.startsWith("Windows") ? WINDOWS : UNIX;
    }

    private static Charset nativeEncoding() {
        String name = System.getProperty("sun.jnu.encoding", "UTF-8");
        return Charset.isSupported(name) ? Charset.forName(name) : StandardCharsets.UTF_8;
    }

    /** Unless this is Linux, throws the exception that {@code refusal} makes from a message that names the feature. */
    public <E extends Exception> void requireLinux(String feature, Function<String, E> refusal) throws E {
        if (this != LINUX) {
            throw refusal.apply(unavailable(feature, "Linux"));
        }
    }

    /** Like {@link #requireLinux}, for a feature that every Unix system offers. */
    public <E extends Exception> void requireUnix(String feature, Function<String, E> refusal) throws E {
        if (this == WINDOWS) {
            throw refusal.apply(unavailable(feature, "Linux or macOS"));
        }
    }

    private static String unavailable(String feature, String systems) {
        return feature + " is not available on " + NAME + ": it needs " + systems;
    }

    /** Whether files have the attributes {@code unix:ino} and {@code unix:ctime}. */
    public boolean hasInodes() {
        return this != WINDOWS;
    }

    /** Whether a directory can be renamed while a file in it is open. */
    public boolean renamesDirectoriesInUse() {
        return this != WINDOWS;
    }

    /** Whether Java's direct I/O is usable. On Windows, a file that was read with it cannot be replaced afterwards. */
    public boolean hasDirectIo() {
        return this != WINDOWS;
    }

    /** Whether a path names the same file in UTF-8 as in the encoding of the locale, on which only Linux depends. */
    public boolean isUtf8(Path path) {
        String name = path.toString();
        return this != LINUX || Arrays.equals(name.getBytes(NATIVE_ENCODING), name.getBytes(StandardCharsets.UTF_8));
    }

    /** Whether the texts of errors can be translated in a way that {@link SystemError} can learn. */
    boolean translatesErrors() {
        return this == LINUX;
    }

    /** Whether the kernel is expected to report a {@link BootId}. */
    boolean hasBootId() {
        return this == LINUX;
    }

    /** Syncs a file or a directory. On Windows, Java cannot open a directory, and can sync only a writable file. */
    public void sync(Path path) throws IOException {
        if (this == WINDOWS && Files.isDirectory(path)) {
            return;
        }
        try (FileChannel channel =
                FileChannel.open(path, this == WINDOWS ? StandardOpenOption.WRITE : StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** The path by which a process reads a file descriptor that it has inherited. */
    public String descriptorPath(int descriptor) {
        return (this == LINUX ? "/proc/self/fd/" : "/dev/fd/") + descriptor;
    }

    /** The name of this machine, for display. {@code InetAddress.getLocalHost} would wait for DNS. */
    public String hostName() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException e) {
            return System.getenv().getOrDefault(this == WINDOWS ? "COMPUTERNAME" : "HOSTNAME", "localhost");
        }
    }
}
