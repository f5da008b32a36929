package io.cairn.server.command.hashes;

import static io.cairn.server.command.KeySpec.Access.OW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Fieldsets;
import io.cairn.server.command.Fieldsets.Field;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Help;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * HIMPORT, with which a client sends the field names of many hashes only once. The hashes are stored and logged like
 * any others.
 *
 * <p><i>Immutable.</i>
 */
final class HashImport {
    /** The order in which Redis returns the fields of such a hash. */
    private static final Comparator<Field> ORDER = Comparator.<Field>comparingInt(field -> field.name().length)
            .thenComparing(Field::name, Arrays::compareUnsigned);

    /** The fieldsets of a connection count as its memory, but nothing else would limit those of a script. */
    private static final long MAX_SCRIPT_BYTES = 1 << 20;

    private static final int FIRST_FIELD = 3;
    private static final int FIRST_VALUE = 4;

    private HashImport() {}

    static Command command() {
        return Command.container("himport")
                .group("hash")
                .sub(Command.of("prepare", -4, HashImport::prepare).flags(Flag.DENYOOM))
                .sub(Command.of("set", -5, HashImport::set)
                        .logs("DEL key", "HSET key field value ...")
                        .flags(Flag.WRITE, Flag.DENYOOM)
                        .keys(KeySpec.one(2, OW, UPDATE)))
                .sub(Command.of("discard", 3, call -> fieldsets(call).remove(call.arg(2)) ? Reply.ONE : Reply.ZERO))
                .sub(Command.of(
                        "discardall", 2, call -> Reply.integer(fieldsets(call).clear())))
                .sub(Help.of(
                        "himport",
                        "hash",
                        "PREPARE <fieldset> <field> [<field> ...]",
                        "    Give a name to a list of fields, for this connection only.",
                        "SET <key> <fieldset> <value> [<value> ...]",
                        "    Create or replace a hash, with one value for each field of the list.",
                        "DISCARD <fieldset>",
                        "    Forget one list of fields.",
                        "DISCARDALL",
                        "    Forget all of them."))
                .build();
    }

    private static Fieldsets fieldsets(Call call) {
        Caller caller = call.caller();
        Fieldsets fieldsets = caller == null ? null : caller.fieldsets();
        if (fieldsets == null) {
            throw new CommandException("ERR HIMPORT needs a client connection");
        }
        return fieldsets;
    }

    private static Reply prepare(Call call) {
        Fieldsets fieldsets = fieldsets(call);
        Caller caller = call.caller();
        if (caller != null && caller.isScript() && fieldsets.heapBytes() > MAX_SCRIPT_BYTES) {
            throw new CommandException("ERR the fieldsets of this script exceed " + MAX_SCRIPT_BYTES + " bytes");
        }
        Set<Field> fields = new TreeSet<>(ORDER);
        for (int at = FIRST_FIELD; at < call.count(); at++) {
            if (!fields.add(new Field(call.arg(at), at - FIRST_FIELD))) {
                throw new CommandException("ERR duplicate field name in fieldset");
            }
        }
        fieldsets.put(call.arg(2), List.copyOf(fields));
        return Reply.OK;
    }

    private static Reply set(Call call) {
        byte[] key = call.arg(2);
        byte[] before = call.write(2, ValueType.HASH);
        List<Field> fields = fieldsets(call).get(call.arg(3));
        if (fields == null) {
            throw new CommandException("ERR no such fieldset");
        }
        if (fields.size() != call.count() - FIRST_VALUE) {
            throw new CommandException("ERR value count does not match fieldset field count");
        }
        ValueCommands effects = new ValueCommands(key);
        if (before != null) {
            call.batch().set(call.db(), key, null);
            call.propagate(effects.of("DEL"));
        }
        HashEdit hash = Hashes.edit(call.batch(), call.db(), key, null);
        HeapReservation names = call.batch().needs().gather(0); // unlike the values, they are not part of the request
        List<byte[]> pairs = new ArrayList<>(2 * fields.size());
        for (Field field : fields) {
            byte[] value = call.arg(FIRST_VALUE + field.position());
            names.addNew(2L * field.name().length);
            hash.put(field.name(), value);
            pairs.add(field.name());
            pairs.add(value);
        }
        hash.store();
        call.notifyOverwritten(call.db(), key, before, ValueType.HASH);
        call.notify(Event.HASH, "hset", key);
        call.propagate(effects.of("HSET", pairs));
        return Reply.OK;
    }
}
