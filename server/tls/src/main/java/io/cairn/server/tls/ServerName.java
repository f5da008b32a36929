package io.cairn.server.tls;

import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.util.NetUtil;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.StandardConstants;

/**
 * The server name indication (SNI) of an outgoing connection. Redis sends every host that is not an IP address, and
 * proxies route by it. By default the JDK and Netty omit names without a dot or with an underscore, which are common in
 * Kubernetes and Docker Compose.
 *
 * <p><i>Immutable.</i>
 */
final class ServerName extends SNIServerName {
    private ServerName(String host) {
        super(StandardConstants.SNI_HOST_NAME, host.getBytes(StandardCharsets.UTF_8));
    }

    static boolean isAddress(String host) {
        return NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
    }

    /** Makes the handshake fail unless the certificate is for the host that the engine was created with. */
    static void verify(SSLEngine engine) {
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
    }

    static void set(SSLEngine engine, String host) {
        String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        if (name.isEmpty() || isAddress(name)) {
            return;
        }
        SSLParameters parameters = engine.getSSLParameters();
        try {
            parameters.setServerNames(List.of(new SNIHostName(name)));
        } catch (IllegalArgumentException e) {
            if (engine instanceof ReferenceCountedOpenSslEngine) {
                return; // it accepts only an SNIHostName
            }
            parameters.setServerNames(List.of(new ServerName(name)));
        }
        engine.setSSLParameters(parameters);
    }
}
