package io.cairn.engine.directory;

import io.cairn.engine.keyspace.hint.HintLog;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/**
 * Adds up the files of a data directory that is in use, by their purpose. A file with several hard links counts once,
 * so checkpoints count only for what the store no longer needs. Files of other programs in the directory do not count.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class DirectoryUsage {
    /** A purpose of files. */
    public enum Part {
        /** The SST and blob files of the store. */
        DATA_FILES,
        WAL,
        /** Replay hints and old rows. */
        HINTS,
        CHECKPOINTS,
        SEARCH_INDEXES,
        /** Other generations, and discarded writes. */
        REPLACED_DATA,
        /** The store's journal and metadata, the RDB file, and temporary files. */
        OTHER
    }

    private final Map<Part, Long> bytes = new EnumMap<>(Part.class);
    private final Set<Object> seen = new HashSet<>();

    private DirectoryUsage() {}

    /** Returns the size of each part. */
    public static Map<Part, Long> of(DataDirectory data, String generation, String rdbFile) throws IOException {
        DirectoryUsage usage = new DirectoryUsage();
        for (Part part : Part.values()) {
            usage.bytes.put(part, 0L);
        }
        usage.add(data.store(generation), name -> name.matches(".*\\.(sst|blob)") ? Part.DATA_FILES : Part.OTHER);
        usage.add(data.wal(generation), name -> Part.WAL);
        usage.add(data.generation(generation).resolve(HintLog.DIRECTORY), name -> Part.HINTS);
        usage.add(data.rollbackPoints(generation), name -> Part.CHECKPOINTS);
        usage.add(data.generation(generation), name -> Part.OTHER);
        usage.add(data.root().resolve(rdbFile), name -> Part.OTHER);
        usage.addEntries(data.root(), "checkpoints", Part.CHECKPOINTS);
        usage.addEntries(data.root(), "search", Part.SEARCH_INDEXES);
        usage.addEntries(data.root(), "{gen-*,replaced,cut-off}", Part.REPLACED_DATA);
        usage.addEntries(data.root(), "{archive,temp-*}", Part.OTHER);
        return usage.bytes;
    }

    private void addEntries(Path root, String glob, Part part) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(root, glob)) {
            for (Path entry : entries) {
                add(entry, name -> part);
            }
        }
    }

    private void add(Path tree, Function<String, Part> partOf) throws IOException {
        Files.walkFileTree(tree, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (seen.add(Objects.requireNonNullElse(attributes.fileKey(), file))) {
                    bytes.merge(partOf.apply(String.valueOf(file.getFileName())), attributes.size(), Long::sum);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                if (e instanceof NoSuchFileException) { // it is optional, or has just been deleted
                    return FileVisitResult.CONTINUE;
                }
                throw e;
            }
        });
    }
}
