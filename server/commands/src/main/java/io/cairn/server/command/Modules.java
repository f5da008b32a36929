package io.cairn.server.command;

import io.cairn.engine.entry.ValueType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The Redis modules that are announced for the built-in module types, because clients enable commands by these names.
 *
 * <p><i>Immutable.</i>
 */
public final class Modules {
    /** The version of each module, which is that of Redis with two decimal digits per component. */
    public static final int VERSION = 80_600;

    private Modules() {}

    /** The names of the modules. */
    public static List<String> names() {
        return Arrays.stream(ValueType.values())
                .map(ValueType::module)
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
    }

    /** The name of the module to which a command belongs, or an empty string. */
    public static String of(String command) {
        ValueType type = ValueType.ofCommand(command.getBytes(StandardCharsets.US_ASCII));
        return type == null ? "" : type.module();
    }

    /** The list of modules in the replies of MODULE LIST and HELLO. */
    public static Reply list() {
        return Reply.array(names().stream().map(Modules::describe).toList());
    }

    private static Reply describe(String name) {
        List<Reply> fields = new ArrayList<>();
        Reply.addField(fields, "name", Reply.bulk(name));
        Reply.addField(fields, "ver", VERSION);
        Reply.addField(fields, "path", Reply.bulk(""));
        Reply.addField(fields, "args", Reply.EMPTY_ARRAY);
        return new Reply.Pairs(fields);
    }
}
