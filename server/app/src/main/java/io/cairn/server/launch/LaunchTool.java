package io.cairn.server.launch;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.MemoryBudget;
import io.cairn.platform.Platform;
import io.cairn.server.config.PipedFiles;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Prints the Bash commands that replace the launcher with the JVM of a server or a tool.
 *
 * <p>The arguments are those of the program. The commands refer to them by position, and to the Java command as
 * {@code $JAVA}, so the shell never evaluates the text of an argument. The jar and the native libraries are those of
 * this JVM. The system property {@code cairn.program} is {@code cairn}, {@code cairn-server}, or the main class of a
 * development tool. {@code cairn-server} passes {@code server} as the first argument.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class LaunchTool {
    /** The default {@code memory-budget} of {@code cairn backup follow}. */
    public static final String FOLLOWER_BUDGET = "512mb";

    private static final String CAIRN = "io.cairn.server.cli.Cairn";

    private final String jar = System.getProperty("java.class.path");
    private final Map<String, String> environment;
    private final JvmOptions jvm;
    private final List<String> options;
    private final PipedFiles piped = new PipedFiles();
    private final StringBuilder script = new StringBuilder();

    LaunchTool(Map<String, String> environment) {
        this.environment = environment;
        jvm = new JvmOptions(new CustomOptions(environment));
        options = new ArrayList<>(jvm.common(System.getProperty("java.library.path")));
    }

    /** Prints the commands, or exits with status 1 if the machine is too small. */
    public static void main(String[] args) throws InterruptedException {
        MachineMemory memory = MachineMemory.read();
        if (memory.limitBytes() < MemoryBudget.MIN_BYTES) {
            System.err.println("cairn: " + (memory.limitBytes() >> 20)
                    + " MB of memory is not enough: the machine or container needs at least "
                    + (MemoryBudget.MIN_BYTES >> 20) + " MB");
            System.exit(1);
        }
        String script =
                new LaunchTool(System.getenv()).script(System.getProperty("cairn.program"), List.of(args), memory);
        System.out.writeBytes(script.getBytes(StandardCharsets.UTF_8));
        System.out.flush();
    }

    String script(String name, List<String> args, MachineMemory memory) throws InterruptedException {
        String conflict = jvm.custom().conflict();
        if (conflict != null) {
            return "die " + quoted(conflict) + "\n";
        }
        if (!name.startsWith("cairn")) {
            return tool(name, args.size(), new BitSet());
        }
        boolean isHelp = args.equals(List.of("server", "--help")) || args.equals(List.of("server", "-h"));
        Program program = Program.of(isHelp && name.equals("cairn") ? List.of() : args);
        if (program.kind() == Program.Kind.CLIENT) {
            options.addAll(jvm.small());
        } else {
            fitMemory(program, memory);
        }
        script.append("umask o-rwx\n"); // the group's permissions follow the existing umask
        BitSet hidden = Secrets.among(args);
        if (!hidden.isEmpty()) {
            script.append("export " + Secrets.VARIABLE + "=");
            for (int i = hidden.nextSetBit(0); i >= 0; i = hidden.nextSetBit(i + 1)) {
                script.append(quoted(Secrets.PREFIX)).append(argument(i));
            }
            script.append('\n');
        }
        if (program.kind() == Program.Kind.SERVER) {
            return exec(List.of("-jar", jar), 1, args.size(), hidden);
        }

        return tool(CAIRN, args.size(), hidden);
    }

    private void fitMemory(Program program, MachineMemory memory) throws InterruptedException {
        long configured = Budget.configured(program.configuration(), piped);
        // The JVM must be able to start even if the budget is too high, so that the program can report that.
        long budget = configured > 0
                ? Math.min(configured, memory.limitBytes())
                : Budget.share(memory, new File("/"), variable("NOTIFY_SOCKET") != null);
        options.addAll(jvm.limits(budget));
        if (program.kind() == Program.Kind.SERVER) {
            useClassArchive(budget, memory);
            // Without the archive, classes exceed the default of 21 MB, which triggers a full collection.
            options.add("-XX:MetaspaceSize=64m");
        }
        int available = jvm.custom().cpus(Runtime.getRuntime().availableProcessors());
        int cpus = MemoryBudget.usableCpus(budget, available);
        if (cpus < available) {
            options.add("-XX:ActiveProcessorCount=" + cpus); // for the threads of the JVM and the arenas of Netty
        }
        options.addAll(jvm.collector(budget, cpus, program.kind() == Program.Kind.SERVER));
        if (program.kind() != Program.Kind.READER) {
            options.add(Budget.OPTION + (budget >> 20));
        }
        if (variable("GLIBC_TUNABLES") == null) {
            script.append("export GLIBC_TUNABLES=" + jvm.mallocTunables(budget, cpus) + "\n");
        }
    }

    private void useClassArchive(long budget, MachineMemory memory) throws InterruptedException {
        if (variable("CAIRN_NO_ARCHIVE") != null || !jvm.suitsClassArchive(budget, memory.limitBytes())) {
            return;
        }
        String failure;
        try {
            ClassArchive archive = new ClassArchive(Path.of(jar), variable("CACHE_DIRECTORY"));
            options.addAll(archive.options(options, memory.limitBytes()));
            failure = archive.failure();
        } catch (IOException e) {
            failure = e.toString();
        }
        if (failure != null) {
            System.err.println("cairn: starting without the class data sharing archive: " + failure);
        }
    }

    private String tool(String main, int count, BitSet hidden) {
        options.addAll(jvm.opens());
        for (String name : List.of("cairn.root", "cairn.terminal", "cairn.screen")) {
            if (!System.getProperty(name, "").isEmpty()) {
                options.add("-D" + name + "=" + System.getProperty(name));
            }
        }
        return exec(List.of("-cp", jar, main), 0, count, hidden);
    }

    /** Completes the script with the command that passes on the arguments in a range of positions. */
    private String exec(List<String> main, int from, int to, BitSet hidden) {
        String consumed = piped.encoded();
        List<String> words = new ArrayList<>(options);
        if (!consumed.isEmpty()) {
            script.append("exec 9<<<").append(quoted(consumed)).append(" || exit\n");
            words.add("-D" + PipedFiles.PROPERTY + "=" + Platform.CURRENT.descriptorPath(9));
        }
        words.addAll(jvm.custom().own());
        words.addAll(main);
        script.append("exec \"$JAVA\"");
        for (String word : words) {
            script.append(' ').append(quoted(word));
        }
        for (int i = from; i < to; i++) {
            script.append(' ').append(hidden.get(i) ? quoted(Secrets.HIDDEN) : argument(i));
        }
        return script.append('\n').toString();
    }

    /** The value of an environment variable; null if it is unset or empty. */
    private @Nullable String variable(String name) {
        String value = environment.get(name);
        return value == null || value.isEmpty() ? null : value;
    }

    private static String argument(int position) {
        return "\"${" + (position + 1) + "}\"";
    }

    private static String quoted(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }
}
