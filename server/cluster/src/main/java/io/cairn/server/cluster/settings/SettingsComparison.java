package io.cairn.server.cluster.settings;

import io.cairn.server.cluster.bus.MemberNote;
import io.cairn.server.cluster.bus.SettingsNote;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.info.InfoSection;
import io.cairn.server.settings.Setting;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Compares this node's directives and users with the digests that the other members announce, and reports in INFO what
 * a failover would change.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SettingsComparison {
    /** After a change on this node, the other members have this long to make the same change and to announce it. */
    static final long SETTLE_MILLIS = 5_000;

    /** The shareable directives, and those that are never shared but change how a primary treats its clients. */
    private static final List<Directive> COMPARED = Stream.concat(
                    Directives.ALL.stream().filter(Directive::shared),
                    Stream.of(Directives.MAXMEMORY, Directives.MIN_REPLICAS_TO_ACK, Directives.PUBSUB_DEFAULT))
            .sorted(Comparator.comparing(Directive::name))
            .toList();

    private final Configuration configuration;
    private final @Nullable SettingsReplication sharing;
    private final LongSupplier monotonicMillis;
    private final List<String> initial;
    private List<String> values;
    private SettingsDocument document;
    private SettingsNote note;
    private long directivesSettleMillis = Long.MIN_VALUE;
    private long usersSettleMillis = Long.MIN_VALUE;

    /** Takes the current values as the configured ones. Without {@code sharing}, it compares only the directives. */
    public SettingsComparison(
            Configuration configuration, @Nullable SettingsReplication sharing, LongSupplier monotonicMillis) {
        this.configuration = configuration;
        this.sharing = sharing;
        this.monotonicMillis = monotonicMillis;
        initial = COMPARED.stream().map(configuration::text).toList();
        values = initial;
        document = sharing == null ? SettingsDocument.EMPTY : sharing.settings.document();
        note = digest();
    }

    /** What this node announces. */
    @SuppressWarnings("ReferenceEquality") // any change replaces the document, which may be large
    public synchronized SettingsNote note() {
        List<String> now = COMPARED.stream().map(configuration::text).toList();
        SettingsDocument shared = sharing == null ? document : sharing.settings.document();
        if (shared != document || !now.equals(values) || note.isSharing() != isSharing()) {
            long settleMillis = monotonicMillis.getAsLong() + SETTLE_MILLIS;
            SettingsNote before = note;
            usersSettleMillis = shared.equals(document) ? usersSettleMillis : settleMillis;
            values = now;
            document = shared;
            note = digest();
            directivesSettleMillis = note.equals(before) ? directivesSettleMillis : settleMillis;
        }
        return note;
    }

    private SettingsNote digest() {
        CRC32C all = new CRC32C();
        CRC32C changes = new CRC32C();
        for (int i = 0; i < COMPARED.size(); i++) {
            Directive directive = COMPARED.get(i);
            Setting setting = Setting.directive(directive.name());
            String value = values.get(i);
            if (!value.equals(directive.defaultValue())) { // so that a release can add directives
                add(all, directive, value);
            }
            if (!value.equals(initial.get(i)) || document.entry(setting).revision() > 0) {
                add(changes, directive, value);
            }
        }
        return new SettingsNote((int) all.getValue() | 1, (int) changes.getValue(), isSharing());
    }

    private boolean isSharing() {
        return sharing != null && sharing.isSharingOrUndecided();
    }

    private static void add(CRC32C digest, Directive directive, @Nullable String value) {
        digest.update((directive.name() + " " + value + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Adds the fields from which health derives its warnings.
     *
     * @param usersDigest this node's, or 0 until it has one
     * @param others the notes of the other members that are up, by their addresses
     */
    public synchronized void addTo(InfoSection.Fields fields, long usersDigest, Map<String, MemberNote> others) {
        SettingsNote own = note();
        long now = monotonicMillis.getAsLong();
        if (now >= usersSettleMillis && usersDigest != 0) {
            addIfAny(fields, "group_users_differ", select(others, other -> other.usersDigest() != usersDigest));
        }
        if (now >= directivesSettleMillis) {
            addIfAny(fields, "group_settings_differ", select(others, other -> own.differsFrom(other.settings())));
        }
        if (sharing == null) {
            return;
        }
        sharing.settings.addTo(fields);
        addIfAny(fields, "group_settings_local", sharing.obstacle());
        if (!isSharing()) {
            return;
        }
        fields.add("group_shared_settings", sharing.settings.changedCount());
        fields.add("group_settings_format", document.isComplete() ? 2 : 1);
    }

    /** A node that is still loading has no digest of its users, and has reported nothing else either. */
    private static String select(Map<String, MemberNote> others, Predicate<MemberNote> condition) {
        return others.entrySet().stream()
                .filter(other -> other.getValue().usersDigest() != 0 && condition.test(other.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.joining(" "));
    }

    private static void addIfAny(InfoSection.Fields fields, String name, @Nullable String value) {
        if (value != null && !value.isEmpty()) {
            fields.add(name, value);
        }
    }
}
