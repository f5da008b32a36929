package io.cairn.server.command.bloom;

import io.cairn.engine.keyspace.BloomDefaults;
import io.cairn.engine.types.bloom.BloomFilter;
import io.cairn.engine.types.bloom.BloomHeader;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Doubles;
import io.cairn.server.command.Numbers;
import java.util.Arrays;
import java.util.List;

/**
 * The parameters of a new filter. They are always logged in full, so that a replay does not depend on the directives.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Creation {
    private static final int MAX_RESERVE_ARGUMENTS = 7;

    private final Call call;
    private long capacity;
    private double rate;
    private long expansion;
    private boolean isNonScaling;
    private boolean isAllowed = true;
    private int firstItem = 2;

    /** Starts with the configured defaults, which are all that BF.ADD and BF.MADD use. */
    Creation(Call call) {
        BloomDefaults defaults = call.batch().limits().bloom();
        this.call = call;
        this.capacity = defaults.capacity();
        this.rate = defaults.rate();
        this.expansion = defaults.expansion();
    }

    /** Parses the arguments of BF.RESERVE. Like Redis, it ignores unknown ones. */
    static Creation ofReserve(Call call) {
        if (call.count() > MAX_RESERVE_ARGUMENTS) {
            throw CommandException.arity("bf.reserve");
        }
        Creation creation = new Creation(call);
        creation.rate(2, "ERR bad error rate", "ERR error rate must be in the range (0.000000, 1.000000)");
        creation.capacity(
                3, "ERR bad capacity", "ERR capacity must be in the range [1, " + BloomDefaults.MAX_CAPACITY + "]");
        int option = indexOf(call, "expansion");
        creation.isNonScaling = indexOf(call, "nonscaling") > 0;
        if (option > 0) {
            require(option + 1 < call.count(), "ERR no expansion");
            creation.expansion(
                    option + 1,
                    "ERR bad expansion",
                    "ERR expansion must be in the range [0, " + BloomDefaults.MAX_EXPANSION + "]");
            require(!creation.isNonScaling || creation.expansion == 0, "Nonscaling filters cannot expand");
        } else if (creation.isNonScaling) {
            creation.expansion = BloomDefaults.DEFAULT.expansion(); // unused but stored, and this form cannot log it
        }
        return creation;
    }

    private static int indexOf(Call call, String option) {
        for (int at = 4; at < call.count(); at++) {
            if (call.is(at, option)) {
                return at;
            }
        }
        return -1;
    }

    /** Parses the arguments of BF.INSERT. Redis recognizes its options by their first letters, and replicates them. */
    static Creation ofInsert(Call call) {
        Creation creation = new Creation(call);
        int at = 2;
        for (; at < call.count() && letter(call.arg(at), 0) != 'i'; at++) {
            byte[] option = call.arg(at);
            char first = letter(option, 0);
            if (first == 'n' && letter(option, 2) == 'c') {
                creation.isAllowed = false;
            } else if (first == 'n') {
                creation.isNonScaling = true;
            } else if (first != 'c' && first != 'e') {
                throw new CommandException("Unknown argument received");
            } else if (++at == call.count()) {
                throw CommandException.arity("bf.insert");
            } else if (first == 'c') {
                creation.capacity(at, "Bad capacity", "Bad capacity");
            } else if (letter(option, 1) == 'r') {
                creation.rate(at, "Bad error rate", "Bad error rate");
            } else {
                creation.expansion(at, "Bad expansion", "Bad expansion");
            }
        }
        creation.firstItem = at + 1;
        if (creation.firstItem >= call.count()) {
            throw CommandException.arity("bf.insert");
        }
        return creation;
    }

    private static char letter(byte[] option, int index) {
        return index < option.length ? Character.toLowerCase((char) (option[index] & 0x7F)) : ' ';
    }

    private void rate(int index, String malformed, String outOfRange) {
        double given = Doubles.parseOrNan(call.arg(index));
        require(!Double.isNaN(given), malformed);
        require(given > 0 && given < 1, outOfRange);
        rate = given;
    }

    private void capacity(int index, String malformed, String outOfRange) {
        capacity = integer(index, malformed);
        require(capacity >= 1 && (capacity <= BloomDefaults.MAX_CAPACITY || isReplayed()), outOfRange);
    }

    private void expansion(int index, String malformed, String outOfRange) {
        expansion = integer(index, malformed);
        require(
                expansion >= 0 && expansion <= (isReplayed() ? Integer.MAX_VALUE : BloomDefaults.MAX_EXPANSION),
                outOfRange);
    }

    /** A primary with an earlier RedisBloom accepts larger values. */
    private boolean isReplayed() {
        return call.batch().mode().isStreaming();
    }

    private long integer(int index, String malformed) {
        long value = Numbers.parseLongOr(call.arg(index), Long.MIN_VALUE);
        require(value != Long.MIN_VALUE, malformed);
        return value;
    }

    private static void require(boolean holds, String error) {
        if (!holds) {
            throw new CommandException(error);
        }
    }

    /** Returns the items of the command. */
    List<byte[]> items() {
        return Arrays.asList(call.args()).subList(firstItem, call.count());
    }

    /** Creates the filter, unless NOCREATE was given. */
    BloomFilter create() {
        require(isAllowed, BloomReads.NOT_FOUND);
        BloomHeader header =
                BloomHeader.create(capacity, cappedRate(), (int) expansion, !isNonScaling && expansion > 0);
        if (header == null) {
            throw new CommandException("ERR could not create filter");
        }
        call.requireCapacity(header.bytes());
        return BloomFilter.create(call.batch(), header);
    }

    private double cappedRate() {
        return Math.min(rate, BloomDefaults.MAX_RATE);
    }

    /** Returns the BF.RESERVE that creates the same filter. */
    byte[][] asReserve() {
        List<?> scaling = isNonScaling && expansion > 0 ? List.of("NONSCALING") : List.of("EXPANSION", expansion);
        return new ValueCommands(call.arg(1)).of("BF.RESERVE", Doubles.format(cappedRate()), capacity, scaling);
    }

    /** Returns the BF.INSERT that creates the same filter and adds the items. */
    byte[][] asInsert() {
        List<?> sizes = List.of("CAPACITY", capacity, "ERROR", Doubles.format(cappedRate()), "EXPANSION", expansion);
        List<?> scaling = isNonScaling ? List.of("NONSCALING") : List.of();
        return new ValueCommands(call.arg(1)).of("BF.INSERT", sizes, scaling, "ITEMS", items());
    }
}
