package io.cairn.junit;

import io.cairn.embedded.EmbeddedCairn;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Starts an {@link EmbeddedCairn} before tests and closes it after them.
 *
 * <p>With {@code @ExtendWith} on a class, or {@code @RegisterExtension} on a static field, the tests of the class share
 * one server. With {@code @ExtendWith} on a method, or {@code @RegisterExtension} on an instance field, each test gets
 * a new one. Tests obtain the server from {@link #server}, or as a parameter if only one such extension is registered.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CairnExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {
    private final EmbeddedCairn.Builder builder;

    /** The IDs of the running classes and tests. The last one that finishes closes the server. */
    private final Set<String> users = new HashSet<>();

    private @Nullable EmbeddedCairn server;

    /** Creates an extension for a server with the default settings. */
    public CairnExtension() {
        this(EmbeddedCairn.builder());
    }

    /** Creates an extension that starts its servers with this builder. */
    public CairnExtension(EmbeddedCairn.Builder builder) {
        this.builder = builder;
    }

    /**
     * Returns the server of the current test or class.
     *
     * @throws IllegalStateException if JUnit has not started the server yet, or has already closed it
     */
    public synchronized EmbeddedCairn server() {
        if (server == null) {
            throw new IllegalStateException("the server runs only during tests and their lifecycle methods;"
                    + " register the extension with @RegisterExtension, on a static field if @BeforeAll needs it");
        }
        return server;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        acquire(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        acquire(context);
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        release(context);
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        release(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == EmbeddedCairn.class;
    }

    @Override
    public EmbeddedCairn resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return server();
    }

    private synchronized void acquire(ExtensionContext context) throws IOException {
        if (server == null) {
            server = builder.start();
        }
        users.add(context.getUniqueId());
    }

    private synchronized void release(ExtensionContext context) throws IOException {
        if (users.remove(context.getUniqueId()) && users.isEmpty()) {
            EmbeddedCairn finished = server();
            server = null;
            finished.close();
        }
    }
}
