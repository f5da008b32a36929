package io.cairn.server.locale;

import io.cairn.embedded.EmbeddedCairn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/** A program that runs an embedded server until its standard input ends. It fails if its default locale has changed. */
final class EmbeddingHost {
    private EmbeddingHost() {}

    /** The arguments are the directory, the port, and pairs of {@code --directive} and value. */
    public static void main(String[] args) throws IOException {
        Locale own = Locale.getDefault();
        EmbeddedCairn.Builder builder =
                EmbeddedCairn.builder().directory(Path.of(args[0])).port(Integer.parseInt(args[1]));
        for (int i = 2; i < args.length; i += 2) {
            builder.directive(args[i].substring("--".length()), args[i + 1]);
        }
        EmbeddedCairn server = builder.start();
        System.in.readAllBytes();
        server.close();
        System.exit(own.equals(Locale.getDefault()) ? 0 : 1);
    }
}
