package io.cairn.embedded;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loads the server together with its own RocksDB and LZ4, so that the host can use other versions of them, as Kafka
 * does. JNI classes cannot be relocated, so the jar has these libraries under {@value #LIBRARIES}, where no other class
 * loader looks. All other classes, such as those of SLF4J, are the host's.
 *
 * <p><i>Thread-safe.</i>
 */
final class PrivateLoader extends ClassLoader {
    private static final String LIBRARIES = "io/cairn/internal/libraries/";
    private static final List<String> PRIVATE =
            List.of("io.cairn.embedded.Instance", "io.cairn.internal.", "org.rocksdb.", "net.jpountz.");

    static {
        registerAsParallelCapable();
    }

    /** All servers share one loader, because a native library is never unloaded. */
    private static final ClassLoader LOADER = create(PrivateLoader.class.getClassLoader());

    private PrivateLoader(ClassLoader host) {
        super("cairn", host);
    }

    /** Before the jar is built, the libraries are on the class path. */
    private static ClassLoader create(ClassLoader host) {
        return host.getResource(LIBRARIES + "org/rocksdb/RocksDB.class") == null ? host : new PrivateLoader(host);
    }

    /** Returns the server's copy of a class. */
    static Class<?> load(String name) throws ClassNotFoundException {
        return Class.forName(name, true, LOADER);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (PRIVATE.stream().noneMatch(name::startsWith)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? define(name) : loaded;
        }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
        try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (file == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = file.readAllBytes();
            definePackage(name.substring(0, name.lastIndexOf('.')));
            return defineClass(name, bytes, 0, bytes.length, PrivateLoader.class.getProtectionDomain());
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    /** The server reads its version from its package. */
    private synchronized void definePackage(String name) {
        if (getDefinedPackage(name) == null) {
            String version = PrivateLoader.class.getPackage().getImplementationVersion();
            definePackage(name, null, null, null, null, version, null, null);
        }
    }

    /** RocksDB unpacks its native library from this stream. */
    @Override
    public @Nullable InputStream getResourceAsStream(String name) {
        InputStream resource = super.getResourceAsStream(name);
        if (resource == null || !name.startsWith("librocksdbjni")) {
            return resource;
        }
        try (resource) {
            return new ByteArrayInputStream(UniqueSymbols.weaken(resource.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The native libraries are resources too, and must not be the host's. */
    @Override
    public @Nullable URL getResource(String name) {
        URL own = getParent().getResource(LIBRARIES + name);
        return own == null ? super.getResource(name) : own;
    }
}
