package io.cairn.server.config;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;

/**
 * Replaces files that may contain secrets, without ever widening their permissions. A new file is accessible only to
 * its owner.
 *
 * <p>CONFIG REWRITE and ACL SAVE therefore preserve the group and the mode of an existing file, unless a rewrite
 * narrows them for a new secret.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class PrivateFile {
    private static final Set<PosixFilePermission> OWNER =
            EnumSet.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);

    private PrivateFile() {}

    /** Replaces a file atomically and durably. */
    public static void replace(Path path, byte[] text) throws IOException {
        replace(path, text, true);
    }

    /** Like {@link #replace}, but leaves a file that only its owner can access. Returns whether others could before. */
    static boolean replaceForOwner(Path path, byte[] text) throws IOException {
        boolean wasShared = isPublic(path) || permissions(path).contains(PosixFilePermission.GROUP_READ);
        replace(path, text, !wasShared);
        return wasShared;
    }

    /** Whether every user may read a file. */
    static boolean isPublic(Path path) throws IOException {
        return permissions(path).contains(PosixFilePermission.OTHERS_READ);
    }

    private static Set<PosixFilePermission> permissions(Path path) throws IOException {
        PosixFileAttributeView view = Files.getFileAttributeView(path, PosixFileAttributeView.class);
        return view == null || !Files.exists(path)
                ? OWNER
                : view.readAttributes().permissions();
    }

    /** Calls are serialized because they use the same temporary file name. */
    private static synchronized void replace(Path path, byte[] text, boolean keepsPermissions) throws IOException {
        StateFile target = new StateFile(path, ".tmp");
        Path temporary = target.temporary();
        if (Files.isDirectory(temporary, LinkOption.NOFOLLOW_LINKS)) {
            throw new FileSystemException(temporary.toString(), null, "Is a directory");
        }
        Files.deleteIfExists(temporary);
        try {
            target.write(file -> create(file, text, path, keepsPermissions), () -> {});
        } catch (IOException e) {
            Files.deleteIfExists(temporary);
            throw e;
        }
    }

    /** Creates a file that only its owner can access until it is complete, and then may get the old one's permissions. */
    private static void create(Path file, byte[] text, Path oldFile, boolean keepsPermissions) throws IOException {
        PosixFileAttributeView old = Files.getFileAttributeView(oldFile, PosixFileAttributeView.class);
        FileAttribute<?>[] attributes = old == null
                ? new FileAttribute<?>[0]
                : new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(OWNER)};
        Set<StandardOpenOption> options = EnumSet.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        try (FileChannel channel = FileChannel.open(file, options, attributes)) {
            ByteBuffer rest = ByteBuffer.wrap(text);
            while (rest.hasRemaining()) {
                channel.write(rest);
            }
        }
        if (keepsPermissions && old != null && Files.exists(oldFile)) {
            copyPermissions(old.readAttributes(), file);
        }
    }

    /** Copies the group and the mode of the old file. If the group cannot be set, the group permissions are removed. */
    private static void copyPermissions(PosixFileAttributes old, Path file) throws IOException {
        PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        Set<PosixFilePermission> permissions = new HashSet<>(old.permissions());
        permissions.add(PosixFilePermission.OWNER_READ); // the file is opened again for its sync
        if (!view.readAttributes().group().equals(old.group())) {
            try {
                view.setGroup(old.group());
            } catch (FileSystemException e) {
                permissions.removeIf(permission -> permission.name().startsWith("GROUP_"));
            }
        }
        view.setPermissions(permissions);
    }
}
