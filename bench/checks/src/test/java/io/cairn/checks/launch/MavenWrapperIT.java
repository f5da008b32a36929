package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.MockService;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code mvnw} on a search path without {@code unzip}, against a mock of the Maven repository. */
final class MavenWrapperIT {
    private static final String PROGRAMS = "uname dirname basename tr mktemp mkdir rm mv chmod cat sha256sum";
    private static final String PROPERTIES = ".mvn/wrapper/maven-wrapper.properties";

    @TempDir
    private Path directory;

    private MockService repository;
    private Shell shell;
    private String fileName;
    private volatile String distribution;

    /** The wrapper has its real settings, except for the checksum, which is that of the mock's file. */
    @BeforeEach
    void createCheckout() throws Exception {
        String properties = Files.readString(Shell.ROOT.resolve(PROPERTIES));
        fileName = properties.replaceAll("(?s).*/(apache-maven-\\S+).*", "$1");
        byte[] zip = zip(fileName.replace("-bin.zip", "/bin/mvn"), "#!/bin/sh\necho \"mock Maven $*\"\n");
        String checksum =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(zip));
        Files.createDirectories(directory.resolve(PROPERTIES).getParent());
        Files.writeString(directory.resolve(PROPERTIES), properties.replaceAll("(?<=Sha256Sum=)\\w+", checksum));
        Files.copy(Shell.ROOT.resolve("mvnw"), directory.resolve("mvnw"));
        distribution = new String(zip, StandardCharsets.ISO_8859_1);
        repository = new MockService(request -> MockService.response(200, distribution));
        shell = new Shell(directory);
        shell.run("mkdir path && ln -s $(type -P " + PROGRAMS + ") path");
    }

    @AfterEach
    void close() throws IOException {
        shell.close();
        repository.close();
    }

    @Test
    @Tag("full")
    void unpacksThePinnedFileWithTheJdk() throws IOException {
        assertEquals("mock Maven --version\n", run(System.getProperty("java.home"), 0));
        assertEquals(1, repository.requests.size());
        assertTrue(repository.requests.get(0).contains("/" + fileName + " "), repository.requests.toString());
    }

    @Test
    void refusesAFileWithAnotherChecksum() throws IOException {
        distribution = "another file";
        String output = run(System.getProperty("java.home"), 1);
        assertTrue(output.contains("Failed to validate Maven distribution SHA-256"), output);
    }

    @Test
    void asksForUnzipIfThereIsNoJdk() throws IOException {
        assertEquals("cannot unpack Maven: install unzip, or a JDK, which has jar\n", run("", 1));
        assertEquals(List.of(), repository.requests);
    }

    private String run(String javaHome, int status) throws IOException {
        Shell.Job job = shell.start(
                "env -i PATH=\"$PWD/path\" HOME=\"$PWD\" JAVA_HOME='%s' MVNW_REPOURL=%s /bin/sh mvnw --version"
                        .formatted(javaHome, repository.url()));
        assertEquals(status, job.awaitExit(), job.output());
        return job.output();
    }

    private static byte[] zip(String name, String content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
            zip.putNextEntry(new ZipEntry(name));
            zip.write(content.getBytes(StandardCharsets.US_ASCII));
        }
        return bytes.toByteArray();
    }
}
