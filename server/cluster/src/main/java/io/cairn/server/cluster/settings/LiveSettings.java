package io.cairn.server.cluster.settings;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.AclException;
import io.cairn.server.acl.Users;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.settings.Setting;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and sets the directives and users that are in effect on this node, as text. An absent user has the value null.
 *
 * <p><i>Thread-safe.</i>
 */
final class LiveSettings {
    private static final Logger LOG = LoggerFactory.getLogger(LiveSettings.class);

    /** The settings whose last shared value this node could not apply. */
    final Set<Setting> rejected = new ConcurrentSkipListSet<>();

    private final Configuration configuration;
    private volatile @Nullable Users users;

    LiveSettings(Configuration configuration) {
        this.configuration = configuration;
    }

    void users(Users loaded) {
        users = loaded;
    }

    private Users users() {
        return Objects.requireNonNull(users, "the users are loaded before the server listens");
    }

    /** The replication user is not shareable, because a member that has missed its change could not log in again. */
    boolean isShareable(Setting setting) {
        if (setting.kind() == Setting.Kind.USER) {
            String replicationUser = configuration.text(Directives.MASTERUSER);
            return !setting.name().equals(replicationUser.isEmpty() ? Users.DEFAULT : replicationUser);
        }
        Directive directive = configuration.find(setting.name());
        // With another node's maxmemory, the policy could evict keys that neither node's own settings would.
        boolean needsMaxmemory = Directives.MAXMEMORY_POLICY.equals(directive)
                && configuration.text(Directives.ENGINE).equals("memory");
        return directive != null && directive.shared() && !needsMaxmemory;
    }

    /** The settings on the command line and in included files, which may override what CONFIG REWRITE saves. */
    Set<Setting> outsideMainFile() {
        String file = String.valueOf(configuration.file());
        Stream<Setting> directives = configuration.names().stream()
                .filter(name -> !Set.of(file).containsAll(configuration.sources(name)))
                .map(Setting::directive);
        Stream<Setting> defined = configuration.userLines().stream()
                .filter(line -> !line.source().equals(file))
                .map(line -> new String(line.name().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8))
                .map(Setting::user);
        return Stream.concat(directives, defined).collect(Collectors.toSet());
    }

    @Nullable
    String value(Setting setting) {
        if (setting.kind() == Setting.Kind.USER) {
            Account account = users().find(setting.name());
            return account == null ? null : String.valueOf(account.user());
        }
        Directive directive = configuration.find(setting.name());
        return directive == null || !directive.shared() ? null : configuration.text(directive);
    }

    /** The values of all users, or of all shareable directives. */
    Map<Setting, String> values(Setting.Kind kind) {
        Map<Setting, String> values = new HashMap<>();
        if (kind == Setting.Kind.USER) {
            users().all().forEach(account -> values.put(Setting.user(account.name()), String.valueOf(account.user())));
        } else {
            Directives.ALL.stream()
                    .filter(Directive::shared)
                    .forEach(each -> values.put(Setting.directive(each.name()), configuration.text(each)));
        }
        return values;
    }

    /** Applies as many values as this node accepts, and records the others in {@link #rejected}. */
    void apply(Collection<Setting> settings, Function<Setting, @Nullable String> values) {
        settings.forEach(rejected::remove);
        List<Setting> changed = settings.stream()
                .filter(setting -> !Objects.equals(value(setting), values.apply(setting)))
                .toList();
        setDirectives(
                changed.stream()
                        .filter(setting -> setting.kind() == Setting.Kind.DIRECTIVE)
                        .toList(),
                values);
        changed.stream()
                .filter(setting -> setting.kind() == Setting.Kind.USER)
                .forEach(user -> setUser(user, values.apply(user)));
    }

    /** They are set together if possible, because a new limit with the old eviction policy could delete keys. */
    private void setDirectives(List<Setting> directives, Function<Setting, @Nullable String> values) {
        try {
            configuration
                    .set(directives.stream()
                            .map(directive -> change(directive, values.apply(directive)))
                            .toList())
                    .forEach(LOG::warn);
            directives.forEach(each -> LOG.info("configuration changed by the group directive={}", each.name()));
        } catch (ConfigException e) {
            if (directives.size() == 1) {
                reject(directives.get(0), e);
            } else {
                directives.forEach(directive -> setDirectives(List.of(directive), values));
            }
        }
    }

    private Configuration.Change change(Setting directive, @Nullable String value) {
        if (value == null || !isShareable(directive)) {
            throw new ConfigException("this node does not share the directive");
        }
        return new Configuration.Change(directive.name(), value);
    }

    /** A user that has become the replication user since it was shared is still created, but never changed. */
    private void setUser(Setting user, @Nullable String rules) {
        try {
            if (isShareable(user) || value(user) == null) {
                users().define(user.name(), rules);
            }
        } catch (AclException e) {
            reject(user, e);
        }
    }

    private void reject(Setting setting, RuntimeException cause) {
        rejected.add(setting);
        LOG.warn("cannot apply a shared setting setting=\"{}\" reason=\"{}\"", setting, cause.getMessage());
    }
}
