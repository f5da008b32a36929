package io.cairn.server.heap;

import io.cairn.server.heap.CommandForm.Mark;
import java.util.ArrayList;
import java.util.List;

/**
 * How a {@link CommandForm} is sent, and to which servers. Every pass has a replica with the small heap.
 *
 * <p><i>Immutable.</i>
 */
enum FormPass {
    /** Primaries with the small heap run the form alone, in a transaction and in crash recovery. */
    DIRECT,
    /** A primary with the small heap runs the form in a script's loop, and in crash recovery. */
    LOOP,
    /** The only primary is Cairn with a large heap, which logs other commands than Redis, and sends hints and old rows. */
    REPLICA,
    /** Like {@link #REPLICA}, in a script's loop. */
    REPLICA_LOOP;

    /** If each round of a cheap form retained one long element, the loop would exceed the heap. */
    private static final int CHEAP_ROUNDS = 300 * LargeDataset.HEAP_MEGABYTES;

    /**
     * Takes the number of rounds, and then each command after its number of words. A command may fail because of an earlier
     * round, so the reply is the number of errors.
     */
    private static final String SCRIPT = """
            local errors = 0
            for round = 1, tonumber(ARGV[1]) do
              local at = 2
              while ARGV[at] do
                local last = at + tonumber(ARGV[at])
                local reply = redis.pcall(unpack(ARGV, at + 1, last))
                if type(reply) == 'table' and reply.err then errors = errors + 1 end
                at = last + 1
              end
            end
            return errors""";

    boolean isLoop() {
        return this == LOOP || this == REPLICA_LOOP;
    }

    boolean hasLargePrimary() {
        return this == REPLICA || this == REPLICA_LOOP;
    }

    /** A form with a limit that is not fresh changes nothing, so a replica would not see it. */
    boolean includes(CommandForm form) {
        boolean isReplicated = form.is(Mark.FRESH) || !form.mayBeRefused();
        return (isLoop() ? form.fitsScript() : !form.is(Mark.LOOP)) && (isReplicated || !hasLargePrimary());
    }

    /** The commands that a loop logs must fit into the heap. */
    boolean mayBeRefused(CommandForm form) {
        return form.mayBeRefused() || mayStopReplica(form);
    }

    boolean mayStopReplica(CommandForm form) {
        return form.mayStopReplica() || (isLoop() && form.isCheap());
    }

    List<String[]> commands(LargeDataset dataset, CommandForm form) {
        List<String[]> commands = dataset.commands(form);
        if (!isLoop()) {
            return commands;
        }
        List<String> words = new ArrayList<>(List.of("EVAL", SCRIPT, "0", Integer.toString(rounds(form))));
        for (String[] command : commands) {
            words.add(Integer.toString(command.length));
            words.addAll(List.of(command));
        }
        return List.<String[]>of(words.toArray(String[]::new));
    }

    private static int rounds(CommandForm form) {
        if (form.is(Mark.REPEATED)) {
            return 1;
        }
        return form.isCheap() ? CHEAP_ROUNDS : 2;
    }
}
