package io.cairn.server.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.testing.Seeded;
import java.io.ByteArrayOutputStream;
import java.util.Random;
import org.junit.jupiter.api.Test;

class NodeStatusTest {
    private static final String INFO = """
            # Server
            cairn_version:1.0
            uptime_in_seconds:259200
            server_time_usec:1000007200000000
            connected_clients:1
            instantaneous_ops_per_sec:12000
            used_memory:178262016
            disk_free_bytes:79021826048
            backup_last_time:1000000000
            backup_last_status:err
            archive_enabled:1
            archive_lag_bytes:50
            archive_last_status:err
            archive_gaps:2
            wal_enabled:1
            role:master
            slave0:ip=::1,port=1,state=online,offset=5000,lag=0,lag_bytes=0,lag_millis=0,counts=yes
            slave1:ip=::1,port=2,state=online,offset=10,lag=0,lag_bytes=4990,lag_millis=61000,counts=no,reason=silent,\
            receive_lag_bytes=990,apply_lag_bytes=4000,promotion_millis=8000
            master_repl_offset:5000
            repl_backlog_size:4000000000
            repl_backlog_histlen:5000
            repl_backlog_seconds:600
            repl_absence_seconds:10800
            quorum_state:ok
            quorum_acks:1
            counting_replicas:1
            committed_repl_offset:4900
            uncommitted_bytes:100
            db0:keys=1000,expires=0
            db15:keys=1,expires=0
            ready:1
            problem0:severity=warning,code=replica_lags
            problem0_description:It is 100% late: by a minute.
            problem0_remedy:Check it.
            """;

    private static String text(String info) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StatusText.print(NodeStatus.of("here:1", InfoFields.parse(info)), Console.of(out, out));
        return out.toString(UTF_8);
    }

    @Test
    void printsEveryPartOfAPrimary() {
        assertEquals("""
                Server     here:1, Cairn 1.0, up 3 days
                Health     warning
                Role       primary, offset 5000
                Data       1,001 keys, 178.3 MB of memory, 79.0 GB free on disk
                Load       1 client, 12,000 commands per second
                Replicas   ::1:1, online, lag 0 B, counts for the quorum
                           ::1:2, online, lag 5.0 KB, 61 s (990 B to receive, 4.0 KB to apply), \
                promotion takes about 8 s, does not count for the quorum (silent)
                Quorum     ok, 1 of 1 counting replica must acknowledge, committed offset 4900, 100 B uncommitted
                WAL        5.0 KB covering 10 min, retention 4.0 GB (about 3 h of writes)
                Backups    last at 2001-09-09T01:46:40Z, 2 h ago; the last attempt failed
                Archiving  failing, lag 50 B, 2 gaps

                warning (replica_lags): It is 100% late: by a minute.
                  Check it.
                """, text(INFO));
    }

    @Test
    void printsTheProgressOfAFullResyncOnBothSides() {
        String text = text("""
                role:slave
                master_host:::1
                master_port:1
                master_sync_in_progress:1
                master_sync_perc:41.70
                master_sync_seconds_left:600
                slave0:ip=::1,port=2,state=send_bulk,offset=0,lag=0,sync_perc=0.00,sync_seconds_left=-1
                """);
        assertTrue(text.contains("replica of ::1:1, full resync (41 % done, 10 min left),"), text);
        assertTrue(text.contains("::1:2, send_bulk (0 % done), lag"), text);
    }

    @Seeded(runs = 1, longRuns = 100)
    void printsCorruptInfoWithoutControlCharacters(long seed) {
        Random random = new Random(seed);
        String noise = ":,=\n\r\033\233%-9x";
        for (int i = 0; i < 200; i++) {
            StringBuilder info = new StringBuilder(INFO);
            for (int changes = 0; changes < 20; changes++) {
                info.setCharAt(random.nextInt(info.length()), noise.charAt(random.nextInt(noise.length())));
            }
            String text = text(info.toString());
            assertTrue(text.chars().allMatch(c -> c == '\n' || !Character.isISOControl(c)), text);
        }
    }
}
