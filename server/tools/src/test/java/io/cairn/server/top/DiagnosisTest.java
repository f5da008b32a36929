package io.cairn.server.top;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.InfoFields;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the rules for causes that a test cannot stage without privileges, or without depending on the machine's load. */
class DiagnosisTest {
    private static final String NODE = "available_cpus:1 io_thread_0:clients=1 io_thread_1:clients=1 ";
    private static final String GET = "cmdstat_get:calls=100,usec=1000 ";
    private static final String COLD_GET = "cmdstat_get:calls=100,usec=400000 diskstat_get:reads=9,wait_usec=399000 ";
    private static final String QUOTA = "cpu_quota:0.50 cpu_quota_periods:10 cpu_throttled_usec:";

    /** The fields are the growth within one second. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                GET + QUOTA + "90000 cpu_throttled_periods:4 | CPU | The quota of 0.50 CPUs throttles the server in 40",
                COLD_GET + QUOTA + "900000 cpu_throttled_periods:10 rows_stall_micros:500000 | CPU | The quota",
                "cmdstat_eval:calls=9,usec=900 " + QUOTA + "90000 cpu_throttled_periods:4 | CPU | The quota",
                GET + QUOTA + "90000 cpu_throttled_periods:1 | NONE | Nothing",
                QUOTA + "900000 cpu_throttled_periods:10 | NONE | Nothing limits the server, which is idle",
                GET + "io_threads_cpu_wait_usec:300000 | CPU | The event loops wait for a CPU",
                GET + "io_threads_cpu_wait_usec:100000 | NONE | Nothing",
                COLD_GET + "io_threads_cpu_wait_usec:300000 | COLD_READS | Cold reads: GET",
                "cmdstat_get:calls=100,usec=5000000 diskstat_get:reads=9,wait_usec=4999000"
                        + " io_threads_cpu_wait_usec:1200000 | CPU | The event loops wait for a CPU",
                GET + "cmdstat_evalsha:calls=100,usec=400000 diskstat_evalsha:reads=9,wait_usec=399000"
                        + " | COLD_READS | Cold reads: EVALSHA waits",
                COLD_GET + "cmdstat_fcall:calls=100,usec=420000 diskstat_fcall:reads=9,wait_usec=410000"
                        + " | COLD_READS | Cold reads: GET waits",
                "cmdstat_get:calls=9,usec=200000 diskstat_get:reads=9,wait_usec=200000"
                        + " cmdstat_eval:calls=9,usec=200000 diskstat_eval:reads=9,wait_usec=200000 | NONE | Nothing",
            })
    void namesTheLimit(String fields, Limit.Cause cause, String start) {
        InfoFields after = InfoFields.parse((NODE + fields).replace(" ", "\r\n"));
        Limit limit = new Diagnosis(new Interval(InfoFields.parse(""), after, 1), List.of()).limit();
        assertEquals(cause, limit.cause(), limit::toString);
        assertTrue(limit.description().startsWith(start), limit::toString);
        assertTrue(limit.description().length() <= 80, limit::toString);
    }

    @ParameterizedTest
    @CsvSource({"engine_phase:catching_up,1", "engine_phase:normal,0", "uptime_in_seconds:1,0"})
    void namesAPhaseOtherThanTheNormalOne(String field, int count) {
        InfoFields after = InfoFields.parse((NODE + field).replace(" ", "\r\n"));
        NodeLoad node = NodeLoad.of("127.0.0.1:6379", new Interval(InfoFields.parse(""), after, 1), List.of(), null);
        assertEquals(
                Collections.nCopies(count, "Phase of 127.0.0.1:6379: catching up"),
                LoadText.lines(new LoadReport(node.limit(), List.of(node)), 1).stream()
                        .filter(line -> line.startsWith("Phase"))
                        .toList());
    }
}
