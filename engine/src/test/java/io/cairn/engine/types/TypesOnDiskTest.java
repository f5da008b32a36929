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
import org.junit.jupiter.api.io.TempDir;

/** Runs the model tests of the data types on the disk store. By default they use the in-memory store. */
class TypesOnDiskTest {
    @TempDir
    Path directory;

    private RowStore open() {
        return RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
    }

    @Nested
    class OfStrings extends StringsModelTest {
        @Override
        public RowStore openStore() {
            return open();
        }
    }

    @Nested
    class OfHashes extends HashesModelTest {
        @Override
        public RowStore openStore() {
            return open();
        }
    }

    @Nested
    class OfSets extends SetsModelTest {
        @Override
        public RowStore openStore() {
            return open();
        }
    }

    @Nested
    class OfLists extends ListsModelTest {
        @Override
        public RowStore openStore() {
            return open();
        }
    }

    @Nested
    class OfSortedSets extends SortedSetsModelTest {
        @Override
        public RowStore openStore() {
            return open();
        }
    }

    @Nested
    class OfStreams extends StreamsModelTest {
        @Override
        public RowStore openStore() {
            return open();
        }
    }

    @Nested
    class OfRanks extends ScoreIndexTest {
        @Override
        public RowStore openStore() {
            return open();
        }
    }

    @Nested
    class OfLargeCollections extends LargeCollectionsTest {
        @Override
        RowStore openStore() {
            return open();
        }
    }
}
