package io.cairn.bench.micro;

import io.cairn.engine.resp.RequestDecoder;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;

/**
 * A JMH benchmark that decodes pipelined SET requests. Results are per request.
 *
 * <p><i>Confined to the benchmark's threads.</i>
 */
public class RespDecoding extends MicroBenchmark {
    private static final int REQUESTS = 16;

    private final byte[] window = Sample.setRequests(REQUESTS);
    private final RequestDecoder decoder = RequestDecoder.ofClient();

    /** Decodes all requests in one buffer. */
    @Benchmark
    @OperationsPerInvocation(REQUESTS)
    public int setRequests() {
        decoder.window(window, 0, window.length);
        int arguments = 0;
        for (byte[][] request = decoder.next(); request != null; request = decoder.next()) {
            arguments += request.length;
        }
        decoder.release();
        return arguments;
    }
}
