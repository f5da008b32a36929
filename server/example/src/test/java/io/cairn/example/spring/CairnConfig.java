package io.cairn.example.spring;

import io.cairn.embedded.EmbeddedCairn;
import java.io.IOException;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.DynamicPropertyRegistrar;

/** The server is a bean, so it runs for as long as Spring caches the application context. */
@TestConfiguration(proxyBeanMethods = false)
class CairnConfig {
    @Bean
    EmbeddedCairn cairn() throws IOException {
        return EmbeddedCairn.builder().start();
    }

    @Bean
    DynamicPropertyRegistrar cairnAddress(EmbeddedCairn cairn) {
        return properties ->
                properties.add("spring.data.redis.url", () -> cairn.uri().toString());
    }
}
