package io.cairn.replication.exploration;

import io.cairn.replication.quorum.Leader;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Loads the protocol and the exploration with one rule removed from the source code, so that the production classes
 * need no switches for that.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Mutant extends ClassLoader {
    private static final Path MODULE = Path.of(System.getProperty("cairn.root"), "replication");

    private final Path classes;

    /** Compiles the class that has the rule into an empty directory, without the rule. */
    Mutant(SafetyRule rule, Path directory) throws IOException, URISyntaxException {
        super(Mutant.class.getClassLoader());
        this.classes = directory;
        Path mutated = Files.writeString(directory.resolve(rule.className + ".java"), source(rule));
        List<String> path = new ArrayList<>();
        for (Class<?> used : List.of(Leader.class, Mutant.class, Logger.class, Nullable.class)) {
            path.add(Path.of(used.getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .toString());
        }
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        String[] arguments = {
            "-proc:none", "-cp", String.join(File.pathSeparator, path), mutated.toString(), "-d", directory.toString()
        };
        if (ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments) != 0) {
            throw new IllegalArgumentException(errors.toString(StandardCharsets.UTF_8));
        }
    }

    /** The source code of the class that has the rule, without the rule. */
    static String source(SafetyRule rule) throws IOException {
        Path original = MODULE.resolve("src/main/java/io/cairn/replication/quorum/" + rule.className + ".java");
        if (!Files.exists(original)) {
            original = MODULE.resolve("src/test/java/io/cairn/replication/exploration/" + rule.className + ".java");
        }
        String source = Files.readString(original);
        if (!source.contains(rule.code) || source.indexOf(rule.code) != source.lastIndexOf(rule.code)) {
            throw new IllegalArgumentException("expected one occurrence in " + original + " of: " + rule.code);
        }
        return source.replace(rule.code, rule.replacement);
    }

    /** Returns an {@link Exploration} of the mutated protocol. */
    @SuppressWarnings("unchecked")
    ToLongFunction<String> exploration() throws ReflectiveOperationException {
        return (ToLongFunction<String>)
                loadClass(Exploration.class.getName()).getConstructor().newInstance();
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.cairn.replication.")) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
            return loaded;
        }
        String file = name.replace('.', '/') + ".class";
        Path compiled = classes.resolve(file);
        try (InputStream in = Files.exists(compiled)
                ? Files.newInputStream(compiled)
                : getParent().getResourceAsStream(file)) {
            if (in == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = in.readAllBytes();
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }
}
