package io.cairn.server.search.lucene;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.apache.lucene.codecs.CodecUtil;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.IndexInput;
import org.apache.lucene.store.IndexOutput;
import org.apache.lucene.util.IOUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BoundedDirectoryTest {
    private static final int FILES = 20;
    private static final int VALUES = 5000;
    private static final int SHARE = 3;

    @TempDir
    private Path path;

    @Test
    void readsAndWritesMoreFilesThanItKeepsOpen() throws IOException {
        Semaphore descriptors = new Semaphore(SHARE);
        try (BoundedDirectory directory = new BoundedDirectory(path, descriptors)) {
            List<IndexOutput> outputs = new ArrayList<>();
            for (int i = 0; i < FILES; i++) {
                IndexOutput output = i % 2 == 0
                        ? directory.createOutput("_" + i, IOContext.DEFAULT)
                        : directory.createTempOutput("_0", "x", IOContext.DEFAULT);
                outputs.add(output);
                for (int value = 0; value < VALUES; value++) {
                    output.writeInt(i + value);
                }
                CodecUtil.writeFooter(output);
            }
            assertEquals(SHARE, openFiles());
            IOUtils.close(outputs);
            List<IndexInput> inputs = new ArrayList<>();
            for (int i = 0; i < FILES; i++) {
                IndexInput input = directory.openInput(outputs.get(i).getName(), IOContext.DEFAULT);
                inputs.add(input);
                CodecUtil.checksumEntireFile(input);
                input.clone().close();
                assertEquals(i, input.readInt());
                assertEquals(
                        i + VALUES - 1,
                        input.randomAccessSlice(0, input.length()).readInt(4L * (VALUES - 1)));
            }
            assertEquals(SHARE, openFiles());
            IOUtils.close(inputs);
            IOUtils.close(inputs);
            assertThrows(NoSuchFileException.class, () -> directory.openInput("missing", IOContext.DEFAULT));
        }
        assertEquals(0, openFiles());
        assertEquals(SHARE, descriptors.availablePermits());
    }

    private int openFiles() throws IOException {
        File[] links = new File("/proc/self/fd").listFiles();
        assumeTrue(links != null, "the system does not list open files");
        int count = 0;
        for (File link : links) {
            count += link.getCanonicalPath().startsWith(path.toRealPath() + "/") ? 1 : 0;
        }
        return count;
    }
}
