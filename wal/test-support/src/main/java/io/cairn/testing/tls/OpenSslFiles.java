package io.cairn.testing.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.InstalledProgram;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@code openssl} program in a directory, to generate files as users do.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public record OpenSslFiles(Path directory) {
    public static final String CA = "basicConstraints=critical,CA:TRUE\n";
    public static final String LEAF = "subjectAltName=DNS:localhost\n";
    public static final String P256 = "EC -pkeyopt ec_paramgen_curve:P-256";

    public record Result(int status, String output) {}

    /** The arguments are separated by spaces. */
    public Result attempt(String arguments, String input) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(InstalledProgram.require("openssl")));
        command.addAll(List.of(arguments.strip().split(" +")));
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String note = "";
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            note = "\nopenssl exited before it read its input: " + e;
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(process.waitFor(), output + note);
    }

    public void run(String arguments) throws IOException, InterruptedException {
        Result result = attempt(arguments, "");
        assertEquals(0, result.status(), arguments + "\n" + result.output());
    }

    /** Writes {@code name.key}. */
    public void key(String name, String algorithm) throws IOException, InterruptedException {
        run("genpkey -algorithm " + algorithm + " -out " + name + ".key");
        run("pkey -pubout -in " + name + ".key -out " + name + ".pub");
    }

    /** Writes {@code name.crt}, and a P-256 key unless {@code name.key} exists. A null issuer means self-signed. */
    public void certificate(String name, @Nullable String issuer, String extensions)
            throws IOException, InterruptedException {
        certificate(name, issuer, extensions, "-subj /CN=" + name);
    }

    public void certificate(String name, @Nullable String issuer, String extensions, String options)
            throws IOException, InterruptedException {
        if (!Files.exists(directory.resolve(name + ".key"))) {
            key(name, P256);
        }
        Files.writeString(directory.resolve("extensions"), extensions);
        String signer = " -key " + name + ".key";
        if (issuer != null) {
            signer = " -force_pubkey " + name + ".pub -CA " + issuer + ".crt -CAkey " + issuer + ".key";
        }
        run("x509 -new -days 2 -out " + name + ".crt " + options + signer
                + (extensions.isEmpty() ? "" : " -extfile extensions"));
    }

    /** Concatenates certificates into {@code name.crt}. */
    public void concatenate(String name, String... certificates) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String certificate : certificates) {
            text.append(Files.readString(directory.resolve(certificate + ".crt")));
        }
        Files.writeString(directory.resolve(name + ".crt"), text);
    }

    public String path(String file) {
        return directory.resolve(file).toString();
    }
}
