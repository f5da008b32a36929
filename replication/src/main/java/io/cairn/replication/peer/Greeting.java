package io.cairn.replication.peer;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status reply of a Cairn primary to the {@linkplain Protocol#introduction introduction} of a replica.
 *
 * <pre>
 *   'OK ' id ( ' ' id ':' end )* ( ' ' name '=' value )*          unknown names are ignored
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param ids its replication ID, and each former one with its end
 * @param dialects its {@link io.cairn.engine.keyspace.state.DialectHistory}, or null if the reply has none
 * @param protocol its {@link Protocol} number, or 0 if the reply has none
 * @param dataSet its {@link io.cairn.engine.directory.DataSetId}, or null if it has none
 */
public record Greeting(
        String ids,
        @Nullable String dialects,
        int protocol,
        @Nullable String dataSet) {
    private static final String START = "OK ";
    private static final String DIALECTS = "json-dialects=";
    private static final String DATA_SET = "data-set=";

    /** Parses a reply line, or returns null if it is no greeting. */
    public static @Nullable Greeting parse(String line) {
        if (!line.startsWith("+" + START)) {
            return null;
        }
        List<String> ids = new ArrayList<>();
        String dialects = null;
        String dataSet = null;
        int protocol = 0;
        for (String word : line.substring(1 + START.length()).split(" ", -1)) {
            if (word.startsWith(DIALECTS)) {
                dialects = word.substring(DIALECTS.length());
            } else if (word.startsWith(DATA_SET)) {
                dataSet = word.substring(DATA_SET.length());
            } else if (word.contains("=")) {
                protocol = Math.max(protocol, Capabilities.protocolIn(word));
            } else {
                ids.add(word);
            }
        }
        return new Greeting(String.join(" ", ids), dialects, protocol, dataSet);
    }

    /** Returns the text of the reply. */
    public String encode() {
        return START
                + ids
                + (dialects == null ? "" : " " + DIALECTS + dialects)
                + (protocol == 0 ? "" : " " + Capabilities.PROTOCOL + protocol)
                + (dataSet == null ? "" : " " + DATA_SET + dataSet);
    }
}
