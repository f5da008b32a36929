package io.cairn.example.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.junit.CairnExtension;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** The subclasses share one application context, which Spring creates before JUnit calls the extension. */
@SpringBootTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class WithExtension {
    @RegisterExtension
    static final CairnExtension CAIRN = new CairnExtension().keepUntilRunEnds().resetClockBetweenClasses();

    @DynamicPropertySource
    static void cairnAddress(DynamicPropertyRegistry properties) {
        properties.add("spring.data.redis.url", () -> CAIRN.server().uri().toString());
    }

    @Autowired
    private StringRedisTemplate redis;

    @Test
    void sessionExpires() {
        redis.opsForValue().set("session", "ann", Duration.ofDays(1));
        assertEquals("ann", redis.opsForValue().get("session"));
        CAIRN.server().advanceClock(Duration.ofDays(2));
        assertNull(redis.opsForValue().get("session"));
    }
}
