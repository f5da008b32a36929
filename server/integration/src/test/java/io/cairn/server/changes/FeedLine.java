package io.cairn.server.changes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.cairn.testing.Latin1;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * A line that {@code cairn changes} has printed.
 *
 * @param position empty if the line has none
 */
public record FeedLine(String type, String position, List<Logged> commands) {
    /** A command, whose keys and arguments have one character per byte. */
    public record Logged(int db, List<String> keys, List<String> args) {}

    /** Parses all lines of an output. */
    public static List<FeedLine> all(String output) {
        return output.lines().map(FeedLine::of).toList();
    }

    static FeedLine of(String line) {
        JsonObject json = JsonParser.parseString(line).getAsJsonObject();
        List<Logged> commands = new ArrayList<>();
        for (JsonElement each : json.has("commands") ? json.getAsJsonArray("commands") : new JsonArray()) {
            JsonObject command = each.getAsJsonObject();
            commands.add(new Logged(command.get("db").getAsInt(), strings(command, "keys"), strings(command, "args")));
        }
        return new FeedLine(
                json.get("type").getAsString(),
                json.has("position") ? json.get("position").getAsString() : "",
                commands);
    }

    private static List<String> strings(JsonObject command, String name) {
        return command.getAsJsonArray(name).asList().stream()
                .map(string -> string.isJsonObject()
                        ? Base64.getDecoder()
                                .decode(string.getAsJsonObject().get("base64").getAsString())
                        : string.getAsString().getBytes(StandardCharsets.UTF_8))
                .map(Latin1::text)
                .toList();
    }
}
