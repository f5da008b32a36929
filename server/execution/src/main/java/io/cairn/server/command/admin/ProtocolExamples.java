package io.cairn.server.command.admin;

import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The replies of DEBUG PROTOCOL. They match those of Redis, because client library tests expect these values. */
final class ProtocolExamples {
    private ProtocolExamples() {}

    static Reply of(String type) {
        return switch (type) {
            case "string" -> Reply.bulk("Hello World");
            case "integer" -> Reply.integer(12345);
            case "double" -> Reply.real(3.141);
            case "null" -> Reply.NULL;
            case "array" -> Reply.array(List.of(Reply.ZERO, Reply.ONE, Reply.integer(2)));
            case "set" -> new Reply.Members(List.of(Reply.ZERO, Reply.ONE, Reply.integer(2)));
            case "map" ->
                new Reply.Pairs(List.of(
                        Reply.ZERO,
                        new Reply.Bool(false),
                        Reply.ONE,
                        new Reply.Bool(true),
                        Reply.integer(2),
                        new Reply.Bool(false)));
            case "verbatim" ->
                new Reply.Verbatim("txt", "This is a verbatim\nstring".getBytes(StandardCharsets.US_ASCII));
            case "true" -> new Reply.Bool(true);
            case "false" -> new Reply.Bool(false);
            case "bignum" -> new Reply.BigNumber("1234567999999999999999999999999999999");
            default ->
                throw new CommandException("ERR Wrong protocol type name. Please use one of the following: "
                        + "string|integer|double|bignum|null|array|set|map|verbatim|true|false");
        };
    }
}
