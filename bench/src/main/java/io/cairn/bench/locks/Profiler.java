package io.cairn.bench.locks;

import com.sun.tools.attach.AgentInitializationException;
import com.sun.tools.attach.AgentLoadException;
import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Samples the Java and native stacks of a server by CPU time, with async-profiler.
 *
 * <p><i>Immutable.</i>
 */
public record Profiler(Path library) {
    /** Unpacks the profiler into a directory. */
    public static Profiler in(Path directory) throws IOException {
        String platform = System.getProperty("os.arch").equals("aarch64") ? "linux-arm64" : "linux-x64";
        Path library = directory.resolve("libasyncProfiler.so").toAbsolutePath();
        try (InputStream packed = Profiler.class.getResourceAsStream("/" + platform + "/" + library.getFileName())) {
            Files.copy(packed, library);
        }
        return new Profiler(library);
    }

    /** The options that the server's JVM needs. Without them, samples in inlined code have wrong lines. */
    public String javaOptions() {
        return "-XX:+UnlockDiagnosticVMOptions -XX:+DebugNonSafepoints -agentpath:" + library;
    }

    /** Starts a recording, which is a file of the Java Flight Recorder. */
    public void start(long pid, Path recording) throws IOException {
        send(pid, "start,event=cpu,interval=1ms,jfr,file=" + recording.toAbsolutePath());
    }

    /** Completes the recording. */
    public void stop(long pid) throws IOException {
        send(pid, "stop");
    }

    private void send(long pid, String command) throws IOException {
        try {
            VirtualMachine server = VirtualMachine.attach(Long.toString(pid));
            try {
                server.loadAgentPath(library.toString(), command);
            } finally {
                server.detach();
            }
        } catch (AttachNotSupportedException | AgentLoadException | AgentInitializationException e) {
            throw new IOException("the profiler has refused '" + command + "'; see the log of the server", e);
        }
    }
}
