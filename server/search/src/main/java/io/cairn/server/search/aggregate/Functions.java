package io.cairn.server.search.aggregate;

import io.cairn.server.search.schema.Analyzer;
import io.cairn.server.search.schema.SearchErrors;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The functions of expressions other than {@code exists}. */
final class Functions {
    static final int MAX_MATCHED_TERMS = 100;

    private final String name;
    private final List<Expression> arguments;

    private Functions(String name, List<Expression> arguments) {
        this.name = name;
        this.arguments = arguments;
    }

    /** Returns the call of a function whose name is in lower case. */
    static Expression call(String name, List<Expression> arguments) {
        return new Functions(name, arguments).resolve();
    }

    private Expression resolve() {
        return switch (name) {
            case "abs" -> ofNumber(Math::abs);
            case "ceil" -> ofNumber(Math::ceil);
            case "floor" -> ofNumber(Math::floor);
            case "sqrt" -> ofNumber(Math::sqrt);
            case "exp" -> ofNumber(Math::exp);
            case "log" -> ofNumber(Math::log);
            case "log2" -> ofNumber(number -> Math.log(number) / Math.log(2));

            case "lower" -> ofOne(value -> value instanceof String text ? Analyzer.lower(Texts.limited(text)) : null);
            case "upper" -> ofOne(value -> value instanceof String text ? Texts.upper(Texts.limited(text)) : null);
            case "strlen" ->
                ofOne(value -> value == null
                        ? null
                        : (Object) (double) Values.text(value).length());
            case "to_number" -> ofOne(Values::number);
            case "to_str" -> ofOne(value -> value == null ? "" : Values.text(value));
            case "startswith" -> taking(2, 2, row -> Values.of(text(0, row).startsWith(text(1, row))));
            case "contains" ->
                taking(2, 2, row -> (double) Texts.occurrences(text(0, row), Texts.limited(text(1, row))));
            case "substr" ->
                taking(3, 3, row -> Texts.limited(Texts.substring(text(0, row), integer(1, row), integer(2, row))));
            case "split" ->
                taking(1, 3, row -> Texts.split(Texts.limited(text(0, row)), textOr(",", 1, row), textOr(" ", 2, row)));
            case "format" ->
                taking(
                        1,
                        Integer.MAX_VALUE,
                        row -> Texts.format(Texts.limited(text(0, row)), arguments.listIterator(1), row));
            case "matched_terms" -> taking(0, 1, this::matchedTerms);

            case "minute" -> ofTime(time -> time.truncatedTo(ChronoUnit.MINUTES).toEpochSecond());
            case "hour" -> ofTime(time -> time.truncatedTo(ChronoUnit.HOURS).toEpochSecond());
            case "day" -> ofTime(time -> time.truncatedTo(ChronoUnit.DAYS).toEpochSecond());
            case "month" ->
                ofTime(time ->
                        time.truncatedTo(ChronoUnit.DAYS).withDayOfMonth(1).toEpochSecond());
            case "dayofweek" -> ofTime(time -> time.getDayOfWeek().getValue() % 7);
            case "dayofmonth" -> ofTime(OffsetDateTime::getDayOfMonth);
            case "dayofyear" -> ofTime(time -> time.getDayOfYear() - 1L);
            case "monthofyear" -> ofTime(time -> time.getMonthValue() - 1L);
            case "year" -> ofTime(OffsetDateTime::getYear);
            case "timefmt" ->
                taking(1, 2, row -> Times.format(Values.operand(arguments.get(0).of(row)), textOr("%FT%TZ", 1, row)));
            case "parsetime" -> taking(2, 2, row -> Strptime.parse(text(0, row), text(1, row)));
            default -> throw SearchErrors.unsupported("the function " + name);
        };
    }

    static <T> List<T> require(String name, List<T> arguments, int count) {
        if (arguments.size() != count) {
            throw SearchErrors.of(
                    "Function '" + name + "' expects " + count + " arguments, but got " + arguments.size());
        }
        return arguments;
    }

    private Expression taking(int min, int max, Expression function) {
        require(name, arguments, Math.max(min, Math.min(max, arguments.size())));
        return function;
    }

    private Expression ofOne(Function<@Nullable Object, @Nullable Object> function) {
        return taking(1, 1, row -> function.apply(arguments.get(0).of(row)));
    }

    private Expression ofNumber(DoubleUnaryOperator function) {
        return ofOne(value -> function.applyAsDouble(Values.operand(value)) + 0.0);
    }

    private Expression ofTime(ToLongFunction<OffsetDateTime> function) {
        return ofOne(value -> {
            double seconds = Values.operand(value);
            OffsetDateTime time = seconds < 0 ? null : Times.of(seconds);
            return time == null ? null : (Object) (double) function.applyAsLong(time);
        });
    }

    private String text(int index, Row row) {
        return Values.text(arguments.get(index).of(row));
    }

    private String textOr(String absent, int index, Row row) {
        return index < arguments.size() ? Texts.limited(text(index, row)) : absent;
    }

    private int integer(int index, Row row) {
        return (int) Values.number(arguments.get(index).of(row));
    }

    private @Nullable Object matchedTerms(Row row) {
        int max = arguments.isEmpty() ? 0 : integer(0, row);
        List<String> terms = row.matchedTerms();
        return terms.isEmpty()
                ? null
                : terms.stream().limit(max < 1 ? MAX_MATCHED_TERMS : max).toList();
    }
}
