package io.cairn.server.config;

import io.cairn.engine.keyspace.Event;
import java.util.EnumSet;
import java.util.Set;

/**
 * Which key events are published, and how: the value of {@code notify-keyspace-events}.
 *
 * <p><i>Immutable.</i>
 *
 * @param classes wanted classes of events, as {@link Event#bit bits}
 * @param byKey {@code K}: on {@code __keyspace@db__:key}
 * @param byEvent {@code E}: on {@code __keyevent@db__:event}
 */
public record EventClasses(int classes, boolean byKey, boolean byEvent) {
    private static final String LETTERS = "Ag$lshzxeKEtmdn";

    /** Behind {@code A} they stand for themselves, and CONFIG GET does not show them there. */
    private static final Set<Event> HIDDEN = EnumSet.of(Event.NEW, Event.OVERWRITTEN, Event.TYPE_CHANGED);

    private static final int ALL = bits(EnumSet.complementOf(EnumSet.of(Event.KEY_MISS))) & ~bits(HIDDEN);

    private static int bits(Set<Event> events) {
        return events.stream().mapToInt(Event::bit).sum();
    }

    /**
     * The classes that letters stand for.
     *
     * @throws ConfigException if one of them stands for nothing
     */
    public static EventClasses parse(String letters) {
        int classes = 0;
        boolean byKey = false;
        boolean byEvent = false;
        for (int i = 0; i < letters.length(); i++) {
            char letter = letters.charAt(i);
            if (letter == 'A') {
                classes |= ALL;
            } else if (letter == 'K') {
                byKey = true;
            } else if (letter == 'E') {
                byEvent = true;
            } else {
                int known = classes;
                for (Event kind : Event.values()) {
                    classes |= kind.letter() == letter ? kind.bit() : 0;
                }
                if (known == classes && LETTERS.indexOf(letter) < 0) {
                    throw new ConfigException("Invalid event class character. Use '" + LETTERS + "'.");
                }
            }
        }
        return new EventClasses(classes, byKey, byEvent);
    }

    /** The letters that stand for them: {@code A} for all that it stands for, then the others. */
    public String letters() {
        StringBuilder letters = new StringBuilder(shown());
        if (hasAll()) {
            HIDDEN.stream().filter(this::has).forEach(kind -> letters.append(kind.letter()));
        }
        return letters.toString();
    }

    /** Whether a class is wanted. */
    boolean has(Event kind) {
        return (classes & kind.bit()) != 0;
    }

    private boolean hasAll() {
        return (classes & ALL) == ALL;
    }

    /** The letters as CONFIG GET shows them: {@code A} hides some. */
    String shown() {
        StringBuilder letters = new StringBuilder();
        if (hasAll()) {
            letters.append('A');
        } else {
            for (Event kind : Event.values()) {
                if (kind != Event.KEY_MISS && has(kind)) {
                    letters.append(kind.letter());
                }
            }
        }
        if (byKey) {
            letters.append('K');
        }
        if (byEvent) {
            letters.append('E');
        }
        if (has(Event.KEY_MISS)) {
            letters.append(Event.KEY_MISS.letter());
        }
        return letters.toString();
    }

    /** The classes that batches must tell of: none if nobody could hear them. */
    public int wanted() {
        return byKey || byEvent ? classes : 0;
    }
}
