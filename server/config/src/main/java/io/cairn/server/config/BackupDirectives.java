package io.cairn.server.config;

import io.cairn.server.config.Directive.Kind;
import io.cairn.server.config.Directive.Section;

/**
 * The directives for backups and WAL archiving.
 *
 * <p><i>Immutable.</i>
 */
public final class BackupDirectives {
    static final Section SECTION = new Section("backups");

    public static final Directive ARCHIVE_DIR = SECTION.directive(Kind.TEXT, "archive-dir", "")
            .fixed()
            .doc(
                    "Directory, s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX that receives base backups and the WAL, for point-in-time restore; empty for none.");
    public static final Directive ARCHIVE_COMMAND = SECTION.directive(Kind.TEXT, "archive-command", "")
            .fixed()
            .doc(
                    "Shell command that archives a file, instead of archive-dir: %p is its path, %f its name in the archive, %% a percent sign. It must exit with status 0.");
    public static final Directive ARCHIVE_KEY_FILE = SECTION.directive(Kind.TEXT, "archive-key-file", "")
            .fixed()
            .doc(
                    "File with the keys of the archive and of base backups, one per line, of which the first encrypts; empty for no encryption. cairn backup key creates it, and a change needs no restart.");
    public static final Directive ARCHIVE_COMMAND_TIMEOUT = SECTION.directive(
                    Kind.INTEGER, "archive-command-timeout", "300")
            .range(0, 1L << 30)
            .doc(
                    "Seconds after which archive-command, or an upload to object storage, is aborted and retried, plus one second per MiB of the file; 0 for never.");
    public static final Directive ARCHIVE_TIMEOUT = SECTION.directive(Kind.INTEGER, "archive-timeout", "60")
            .range(0, 1L << 30)
            .doc(
                    "Seconds after which the WAL is archived even if its segment is not full, with a heartbeat that covers idle time; 0 for never.");
    public static final Directive ARCHIVE_SHUTDOWN_TIMEOUT = SECTION.directive(
                    Kind.INTEGER, "archive-shutdown-timeout", "10")
            .range(0, 1L << 30)
            .doc("Maximum seconds that a shutdown waits for the remaining WAL to be archived.");
    public static final Directive ARCHIVE_LOG_MAX = SECTION.directive(
                    Kind.MEMORY, "archive-log-bytes-max", "17179869184")
            .doc(
                    "Maximum amount of unarchived WAL to retain; beyond it the archive has a gap and continues with a new base backup.");
    public static final Directive BACKUP_INTERVAL = SECTION.directive(Kind.INTEGER, "backup-interval", "86400")
            .range(0, 1L << 30)
            .doc("Seconds between base backups; 0 takes only the first one.");
    public static final Directive BACKUP_KEEP = SECTION.directive(Kind.INTEGER, "backup-keep", "7")
            .range(0, Integer.MAX_VALUE)
            .doc(
                    "Minimum number of base backups of each data set to keep in archive-dir, with their WAL; none is deleted before it is that many intervals old. 0 keeps all.");
    public static final Directive BACKUP_SETTINGS = SECTION.directive(Kind.YES_NO, "backup-settings", "yes")
            .doc(
                    "Whether backups include the users and directives that a group shares. Without archive-key-file, their password hashes are sealed with the password of the replication user.");
    public static final Directive BACKUP_FOLLOWER = SECTION.directive(Kind.YES_NO, "backup-follower", "no")
            .fixed()
            .doc(
                    "Whether this replica exists only to archive its primary, so that FAILOVER and WAIT must ignore it. Set by cairn backup follow.");

    private BackupDirectives() {}
}
