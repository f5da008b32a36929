package io.cairn.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.embedded.EmbeddedCairn;
import java.lang.reflect.Executable;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Programs that were written against a released embedding API still compile and link. */
class ReleasedApiTest {
    /** Supertypes and members, without their packages and without the modifiers that do not affect a caller. */
    private static final String RELEASE_1_0 = """
            EmbeddedCairn implements Closeable
            static Builder EmbeddedCairn.builder()
            String EmbeddedCairn.host()
            int EmbeddedCairn.port()
            URI EmbeddedCairn.uri()
            Path EmbeddedCairn.directory()
            boolean EmbeddedCairn.isRunning()
            void EmbeddedCairn.close() throws IOException
            Builder Builder.directory(Path)
            Builder Builder.port(int)
            Builder Builder.directive(String,String[])
            Builder Builder.replicaOf(EmbeddedCairn)
            EmbeddedCairn Builder.start() throws IOException
            CairnExtension implements BeforeAllCallback
            CairnExtension implements BeforeEachCallback
            CairnExtension implements AfterEachCallback
            CairnExtension implements AfterAllCallback
            CairnExtension implements ParameterResolver
            CairnExtension()
            CairnExtension(Builder)
            EmbeddedCairn CairnExtension.server()
            """;

    private static final String ADDED_IN_1_1 = """
            void EmbeddedCairn.advanceClock(Duration)
            Builder Builder.cluster()
            CairnExtension CairnExtension.keepUntilRunEnds()
            """;

    private static final String ADDED_IN_1_2 = """
            void EmbeddedCairn.resetClock()
            CairnExtension CairnExtension.resetClockBetweenClasses()
            """;

    @Test
    void hasEveryReleasedSignature() {
        Set<String> present = Stream.of(EmbeddedCairn.class, EmbeddedCairn.Builder.class, CairnExtension.class)
                .flatMap(ReleasedApiTest::signatures)
                .collect(Collectors.toSet());
        assertEquals(
                List.of(),
                Stream.of(RELEASE_1_0, ADDED_IN_1_1, ADDED_IN_1_2)
                        .flatMap(String::lines)
                        .filter(line -> !present.contains(line))
                        .toList());
    }

    private static Stream<String> signatures(Class<?> type) {
        Stream<String> supertypes =
                Arrays.stream(type.getInterfaces()).map(other -> type.getName() + " implements " + other.getName());
        Stream<String> members = Stream.<Executable>concat(
                        Arrays.stream(type.getConstructors()), Arrays.stream(type.getMethods()))
                .map(Executable::toString);
        return Stream.concat(supertypes, members)
                .map(line -> line.replaceAll("(public|synchronized) |\\b[a-z]+\\.|\\w+\\$", ""));
    }
}
