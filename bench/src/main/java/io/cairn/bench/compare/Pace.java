package io.cairn.bench.compare;

import static io.cairn.bench.report.Text.text;

import java.util.List;

/**
 * The request pacing: closed loop, or a fixed rate regardless of whether the server keeps up.
 *
 * <p><i>Immutable.</i>
 *
 * @param perSecond the request rate, or 0 for maximum throughput
 * @param share the fraction of the maximum throughput measured for the same workload, or 0
 */
record Pace(double perSecond, double share) {
    static final Pace MAX = new Pace(0, 0);

    /** Parses rates of the forms {@code max}, {@code 20000} and {@code 50%}. */
    static List<Pace> parse(List<String> rates) {
        List<Pace> paces = rates.stream().map(Pace::of).toList();
        if (paces.stream().takeWhile(pace -> !pace.isMax()).anyMatch(pace -> pace.share > 0)) {
            throw new IllegalArgumentException("a percentage in --rates must come after max");
        }
        return paces;
    }

    private static Pace of(String text) {
        if (text.equals("max")) {
            return MAX;
        }
        boolean isShare = text.endsWith("%");
        double number = Double.parseDouble(isShare ? text.substring(0, text.length() - 1) : text);
        if (!(number > 0)) {
            throw new IllegalArgumentException(text + " is not a valid rate");
        }
        return isShare ? new Pace(0, number / 100) : new Pace(number, 0);
    }

    /** Returns the rate for a server with the given maximum throughput, or 0 for a closed loop. */
    double perSecond(double max) {
        return share > 0 ? share * max : perSecond;
    }

    boolean isMax() {
        return perSecond == 0 && share == 0;
    }

    @Override
    public String toString() {
        if (isMax()) {
            return "max";
        }
        return share > 0 ? text("%.0f %%", 100 * share) : text("%,.0f/s", perSecond);
    }
}
