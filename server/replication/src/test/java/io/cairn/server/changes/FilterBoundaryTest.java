package io.cairn.server.changes;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The filter selects the keys of database 0 that begin with "in". */
final class FilterBoundaryTest {
    private static final ChangeFilter FILTER = ChangeFilter.of(List.of("in*".getBytes(US_ASCII)), 0);

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | 0 | RENAME out in
            false | 0 | RENAME in out
            false | 0 | RENAME in in2
            true  | 0 | RENAMENX in out
            true  | 1 | MOVE in 0
            true  | 0 | MOVE in 1
            true  | 1 | COPY in in DB 0
            true  | 0 | COPY out in REPLACE
            false | 0 | COPY in out
            false | 0 | COPY out in DB 1
            true  | 0 | LMOVE out in LEFT RIGHT
            false | 0 | LMOVE in out LEFT RIGHT
            true  | 0 | RPOPLPUSH out in
            true  | 0 | SMOVE out in member
            true  | 0 | SUNIONSTORE in in2 out
            false | 0 | SUNIONSTORE out in out2
            true  | 0 | ZINTERSTORE in 2 in2 out
            true  | 0 | ZRANGESTORE in out 0 -1
            true  | 0 | GEORADIUS out 0 0 1 km STORE in
            true  | 0 | BITOP AND in in2 out
            true  | 0 | PFMERGE in out
            true  | 0 | SORT out STORE in
            true  | 0 | SORT in BY weight:* STORE in2
            false | 0 | SORT in BY nosort STORE in2
            true  | 0 | MSETNX in 1 out 2
            false | 0 | MSET in 1 out 2
            false | 0 | DEL in out
            false | 0 | XGROUP CREATE in group 0
            false | 0 | FLUSHALL
            """)
    void findsTheChangesThatDependOnExcludedKeys(boolean depends, int db, String command) {
        List<byte[]> args =
                Stream.of(command.split(" ")).map(arg -> arg.getBytes(US_ASCII)).toList();
        assertEquals(depends, FilterBoundary.dependsOnExcludedKey(new Change(db, List.of(), args), FILTER));
    }
}
