package io.cairn.server.cluster.settings;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.AclException;
import io.cairn.server.acl.Users;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.settings.Setting;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Function;
import java.util.stream.Collectors;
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

    /** The shareable directives. */
    static final List<Setting> DIRECTIVES = Directives.ALL.stream()
            .filter(Directive::shared)
            .map(each -> Setting.directive(each.name()))
            .toList();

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

    Users users() {
        return Objects.requireNonNull(users, "the users are loaded before the server listens");
    }

    /** The replication user is not shareable, because a member that has missed its change could not log in again. */
    boolean isShareable(Setting setting) {
        if (setting.kind() == Setting.Kind.USER) {
            return !setting.equals(replicationUser());
        }
        Directive directive = configuration.find(setting.name());
        // With another node's maxmemory, the policy could evict keys that neither node's own settings would.
        boolean needsMaxmemory = Directives.MAXMEMORY_POLICY.equals(directive)
                && configuration.text(Directives.ENGINE).equals("memory");
        return directive != null && directive.shared() && !needsMaxmemory;
    }

    Setting replicationUser() {
        return Setting.user(PasswordSource.replicationUser(configuration));
    }

    String replicationPassword() {
        return configuration.text(Directives.MASTERAUTH);
    }

    /** All users, or none until they are loaded. */
    List<Setting> userNames() {
        return users == null
                ? List.of()
                : users().all().stream()
                        .map(account -> Setting.user(account.name()))
                        .toList();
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
        if (kind == Setting.Kind.DIRECTIVE) {
            return directivesOf(configuration);
        }
        Map<Setting, String> values = new HashMap<>();
        users().all().forEach(account -> values.put(Setting.user(account.name()), String.valueOf(account.user())));
        return values;
    }

    /** The values of all shareable directives in a configuration. */
    static Map<Setting, String> directivesOf(Configuration source) {
        return Directives.ALL.stream()
                .filter(Directive::shared)
                .collect(Collectors.toMap(each -> Setting.directive(each.name()), source::text));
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

    private void setUser(Setting user, @Nullable String rules) {
        try {
            users().define(user.name(), rules);
        } catch (AclException e) {
            reject(user, e);
        }
    }

    private void reject(Setting setting, RuntimeException cause) {
        rejected.add(setting);
        LOG.warn("cannot apply a shared setting setting=\"{}\" reason=\"{}\"", setting, cause.getMessage());
    }
}
