package io.cairn.platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the kernel's boot id. An unchanged boot id means that the page cache is intact, even if the process crashed.
 *
 * <p><i>Thread-safe.</i>
 */
public final class BootId {
    private static final Logger log = LoggerFactory.getLogger(BootId.class);
    private static final Path FILE = Path.of("/proc/sys/kernel/random/boot_id");

    private BootId() {}

    /**
     * Returns the current boot id, or a random id if it cannot be read. In that case every restart is treated as a
     * possible loss of the page cache.
     */
    public static String current() {
        if (!Platform.CURRENT.hasBootId()) {
            return UUID.randomUUID().toString();
        }
        try {
            return Files.readString(FILE).strip();
        } catch (IOException e) {
            log.warn(
                    "cannot read the boot ID; every restart is treated as a reboot file={} reason={}",
                    FILE,
                    e.toString());
            return UUID.randomUUID().toString();
        }
    }
}
