package io.cairn.engine.types;

import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.hash.HashesModelTest;
import io.cairn.engine.types.list.ListsModelTest;
import io.cairn.engine.types.set.SetsModelTest;
import io.cairn.engine.types.stream.StreamsModelTest;
import io.cairn.engine.types.string.StringsModelTest;
import io.cairn.engine.types.zset.ScoreIndexTest;
import io.cairn.engine.types.zset.SortedSetsModelTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Runs the model tests of the data types on the disk store. By default they use the in-memory store. */
@Tag("slow")
class TypesOnDiskTest {
    private static RowStore open(Path directory) {
        return RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
    }

    @Nested
    class OfStrings extends StringsModelTest {
        @TempDir
        Path directory;

        @Override
        public RowStore openStore() {
            return open(directory);
        }
    }

    @Nested
    class OfHashes extends HashesModelTest {
        @TempDir
        Path directory;

        @Override
        public RowStore openStore() {
            return open(directory);
        }
    }

    @Nested
    class OfSets extends SetsModelTest {
        @TempDir
        Path directory;

        @Override
        public RowStore openStore() {
            return open(directory);
        }
    }

    @Nested
    class OfLists extends ListsModelTest {
        @TempDir
        Path directory;

        @Override
        public RowStore openStore() {
            return open(directory);
        }
    }

    @Nested
    class OfSortedSets extends SortedSetsModelTest {
        @TempDir
        Path directory;

        @Override
        public RowStore openStore() {
            return open(directory);
        }
    }

    @Nested
    class OfStreams extends StreamsModelTest {
        @TempDir
        Path directory;

        @Override
        public RowStore openStore() {
            return open(directory);
        }
    }

    @Nested
    class OfRanks extends ScoreIndexTest {
        @TempDir
        Path directory;

        @Override
        public RowStore openStore() {
            return open(directory);
        }
    }

    @Nested
    class OfLargeCollections extends LargeCollectionsTest {
        @TempDir
        Path directory;

        @Override
        RowStore openStore() {
            return open(directory);
        }
    }
}
