package io.cairn.server.history;

import io.cairn.server.history.Model.Deadline;
import io.cairn.server.history.Model.Element;
import io.cairn.server.history.Model.Value;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one command of the {@link Workload} on a {@link Model}, and returns its reply as words. A value of any type is a
 * list of elements. A blocking command runs like its non-blocking form, at the moment when it is served or first finds
 * no data.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ModelCommands {
    private static final String NIL = "nil";
    private static final String OK = "OK";

    private final Model model;
    private final Command command;
    private final String key;
    private final Value value;
    private final List<Element> elements;

    ModelCommands(Model model, Command command) {
        this.model = model;
        this.command = command;
        this.key = command.keys().isEmpty() ? "" : command.keys().get(0);
        this.value = model.get(key);
        this.elements = value.elements();
    }

    String run() {
        return switch (command.name()) {
            case "KEYS" -> String.join(" ", model.names());
            case "DBSIZE" -> "" + model.names().size();
            case "EXISTS" -> flag(!elements.isEmpty());
            case "DEL" -> then(() -> model.delete(key), flag(!elements.isEmpty()));
            case "RENAME" -> elements.isEmpty() ? "ERR no such key" : rename();
            case "COPY" -> elements.isEmpty() ? "0" : then(() -> model.put(word(2), value), "1");
            case "PEXPIRE" -> elements.isEmpty() ? "0" : expire(model.deadline(word(2)));
            case "PERSIST" -> value.deadline() == null ? "0" : expire(null);

            case "GET", "LINDEX" -> first(elements);
            case "MGET" -> first(elements) + " " + first(model.get(word(2)).elements());
            case "STRLEN" ->
                "" + (elements.isEmpty() ? 0 : Words.expand(first(elements)).length());
            case "SET" -> set(key, word(2), command.words().size() > 3 ? model.deadline(word(4)) : null);
            case "SETNX" -> elements.isEmpty() ? then(() -> set(key, word(2), null), "1") : "0";
            case "GETSET" -> then(() -> set(key, word(2), null), first(elements));
            case "GETDEL" -> then(() -> model.delete(key), first(elements));
            case "MSET" -> then(() -> set(key, word(2), null), set(word(3), word(4), null));

            case "LLEN", "SCARD", "XLEN" -> "" + elements.size();
            case "LRANGE", "SMEMBERS" -> join(elements.stream(), Element::name);
            case "RPUSH" -> "" + append(key, element(word(2), ""));
            case "LPOP" -> elements.isEmpty() ? NIL : remove(elements.get(0)).name();
            case "BLPOP" ->
                elements.isEmpty() ? NIL : key + " " + remove(elements.get(0)).name();
            case "LMOVE", "BLMOVE" ->
                elements.isEmpty() ? NIL : then(() -> append(word(2), remove(elements.get(0))), first(elements));

            case "HGET", "ZSCORE" -> find(word(2)) == null ? NIL : find(word(2)).value();
            case "HGETALL", "XRANGE" -> join(elements.stream(), Element::pair);
            case "HMSET" -> then(() -> upsert(key, element(word(2), word(3)), element(word(4), word(5))), OK);
            case "HDEL", "SREM" -> find(word(2)) == null ? "0" : then(() -> remove(find(word(2))), "1");
            case "HPEXPIRE" -> expireField(find(word(5)));

            case "SISMEMBER" -> flag(find(word(2)) != null);
            case "SADD" -> flag(addMember(key, word(2)));
            case "SMOVE" ->
                find(word(3)) == null
                        ? "0"
                        : then(() -> addMember(word(2), remove(find(word(3))).name()), "1");
            case "SUNIONSTORE" -> storeUnion();

            case "ZRANGE" -> join(byScore().stream(), Element::pair);
            case "ZRANK" -> find(word(2)) == null ? NIL : "" + byScore().indexOf(find(word(2)));
            case "ZINCRBY" -> increment(word(3), Integer.parseInt(word(2)));
            case "ZPOPMIN" -> elements.isEmpty() ? "" : remove(byScore().get(0)).pair();
            case "BZPOPMIN" ->
                elements.isEmpty() ? NIL : key + " " + remove(byScore().get(0)).pair();

            case "XADD" -> "1-" + (append(key, element("1-" + elements.size(), word(3) + " " + word(4))) - 1);
            case "XREAD" -> readStream(Integer.parseInt(word(5).substring("1-".length())) + 1);
            default -> throw new IllegalArgumentException("the model has no command " + command);
        };
    }

    private String rename() {
        model.put(word(2), value);
        model.delete(key);
        return OK;
    }

    private String expire(@Nullable Deadline deadline) {
        model.put(key, new Value(elements, deadline));
        return "1";
    }

    private String set(String of, String string, @Nullable Deadline deadline) {
        model.put(of, new Value(List.of(element(string, "")), deadline));
        return OK;
    }

    private String expireField(@Nullable Element field) {
        if (field == null) {
            return "-2";
        }
        upsert(key, new Element(field.name(), field.value(), model.deadline(word(2))));
        return "1";
    }

    private boolean addMember(String of, String name) {
        boolean isNew = !model.get(of).elements().contains(element(name, ""));
        if (isNew) {
            upsert(of, element(name, ""));
        }
        return isNew;
    }

    private String storeUnion() {
        List<Element> union = Stream.concat(elements.stream(), model.get(word(3)).elements().stream())
                .distinct()
                .sorted(Comparator.comparing(Element::name))
                .toList();
        model.put(key, new Value(union, null));
        return "" + union.size();
    }

    private String increment(String member, int by) {
        Element before = find(member);
        String score = "" + (by + (before == null ? 0 : Integer.parseInt(before.value())));
        upsert(key, element(member, score));
        return score;
    }

    private List<Element> byScore() {
        return elements.stream()
                .sorted(Comparator.comparingInt(member -> Integer.parseInt(member.value())))
                .toList();
    }

    private String readStream(int from) {
        return elements.size() <= from
                ? NIL
                : key + " " + join(elements.stream().skip(from), Element::pair);
    }

    private @Nullable Element find(String name) {
        return elements.stream()
                .filter(element -> element.name().equals(name))
                .findAny()
                .orElse(null);
    }

    private Element remove(Element element) {
        List<Element> left = new ArrayList<>(elements);
        left.remove(element);
        model.put(key, new Value(left, value.deadline()));
        return element;
    }

    /** Adds an element at the end, and returns the new length. */
    private int append(String of, Element element) {
        Value before = of.equals(key) ? value : model.get(of);
        model.put(
                of,
                new Value(
                        Stream.concat(before.elements().stream(), Stream.of(element))
                                .toList(),
                        before.deadline()));
        return before.elements().size() + 1;
    }

    /** Adds or replaces elements of a value that is ordered by name. */
    private void upsert(String of, Element... added) {
        Value before = of.equals(key) ? value : model.get(of);
        List<Element> all = new ArrayList<>(before.elements());
        for (Element element : added) {
            all.removeIf(other -> other.name().equals(element.name()));
            all.add(element);
        }
        all.sort(Comparator.comparing(Element::name));
        model.put(of, new Value(all, before.deadline()));
    }

    private String word(int index) {
        return command.word(index);
    }

    private static Element element(String name, String value) {
        return new Element(name, value, null);
    }

    private static String first(List<Element> elements) {
        return elements.isEmpty() ? NIL : elements.get(0).name();
    }

    private static String join(Stream<Element> elements, Function<Element, String> words) {
        return elements.map(words).collect(Collectors.joining(" "));
    }

    private static String flag(boolean isSet) {
        return isSet ? "1" : "0";
    }

    private static String then(Runnable change, String reply) {
        change.run();
        return reply;
    }
}
