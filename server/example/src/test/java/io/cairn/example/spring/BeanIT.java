package io.cairn.example.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.embedded.EmbeddedCairn;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests a Spring Boot application with the server as a bean. */
@SpringBootTest
@Import(CairnConfig.class)
class BeanIT {
    @Autowired
    private EmbeddedCairn cairn;

    @Autowired
    private StringRedisTemplate redis;

    @Test
    void sessionExpires() {
        redis.opsForValue().set("session", "ann", Duration.ofDays(1));
        assertEquals("ann", redis.opsForValue().get("session"));
        cairn.advanceClock(Duration.ofDays(2));
        assertNull(redis.opsForValue().get("session"));
    }
}
