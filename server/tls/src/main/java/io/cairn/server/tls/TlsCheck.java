package io.cairn.server.tls;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.TlsDirectives;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds all errors in a TLS configuration. A start stops at the first one, so its independent steps are repeated one by
 * one if it fails.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class TlsCheck {
    private final Configuration configuration;
    private final Set<String> errors = new LinkedHashSet<>();

    private TlsCheck(Configuration configuration) {
        this.configuration = configuration;
    }

    /** The errors, each of which names its directive; empty exactly if {@link Tls#follow} succeeds. */
    public static List<String> errors(Configuration configuration) {
        TlsCheck check = new TlsCheck(configuration);
        check.attempt(() -> Tls.follow(configuration));
        if (!check.errors.isEmpty()) {
            check.eachStep();
        }
        return List.copyOf(check.errors);
    }

    private void eachStep() {
        for (Directive each : List.of(TlsDirectives.PROTOCOLS, TlsDirectives.CIPHERS, TlsDirectives.CIPHERSUITES)) {
            attempt(() -> Protocols.read(only(each)));
        }
        for (Directive each : List.of(TlsDirectives.CA_FILE, TlsDirectives.CA_DIR, TlsDirectives.CRL_FILE)) {
            attempt(() -> TrustStore.read(only(each)));
        }
        readable(TlsDirectives.DH_FILE);
        credentials(TlsDirectives.CERT_FILE, TlsDirectives.KEY_FILE, TlsDirectives.KEY_PASS);
        credentials(TlsDirectives.CLIENT_CERT_FILE, TlsDirectives.CLIENT_KEY_FILE, TlsDirectives.CLIENT_KEY_PASS);
    }

    private void credentials(Directive certificate, Directive key, Directive password) {
        if (isSet(certificate) && isSet(key)) {
            TrustStore none = TrustStore.read(new Configuration());
            attempt(() -> Credentials.read(configuration, certificate, key, password, none));
            readable(key);
        }
    }

    private void readable(Directive file) {
        if (isSet(file)) {
            attempt(() -> PemFile.read(file, configuration.path(file)));
        }
    }

    private boolean isSet(Directive directive) {
        return !configuration.text(directive).isEmpty();
    }

    /** A configuration with the defaults for everything but one directive and the directory. */
    private Configuration only(Directive directive) {
        Configuration single = new Configuration();
        single.note(Directives.DIR, configuration.text(Directives.DIR));
        single.note(directive, configuration.text(directive));
        return single;
    }

    private void attempt(Runnable step) {
        try {
            step.run();
        } catch (ConfigException e) {
            errors.add(String.valueOf(e.getMessage()));
        }
    }
}
