package io.cairn.server.search.lucene;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.lucene.store.BufferedIndexInput;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.IndexInput;
import org.apache.lucene.store.IndexOutput;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the choice between a mapping and read calls. */
final class IndexDirectoryTest {
    @Test
    void anOpenFileIsMappedOnlyWhileTheIndexesAreCached(@TempDir Path path) throws IOException {
        AtomicBoolean isCached = new AtomicBoolean();
        try (IndexDirectory directory = new IndexDirectory(path, isCached::get)) {
            try (IndexOutput out = directory.createOutput("_0.doc", IOContext.DEFAULT)) {
                out.writeBytes(new byte[] {1, 2, 3}, 3);
            }
            try (IndexInput file = directory.openInput("_0.doc", IOContext.READ)) {
                assertEquals(1, file.readByte());
                for (boolean fits : List.of(false, true, false)) {
                    isCached.set(fits);
                    for (IndexInput part : List.of(file.clone(), file.slice("rest", 1, 2))) {
                        assertEquals(!fits, part instanceof BufferedIndexInput);
                        assertEquals(2, part.readByte());
                    }
                    assertEquals(3, file.randomAccessSlice(1, 2).readByte(1));
                }
            }
        }
    }
}
