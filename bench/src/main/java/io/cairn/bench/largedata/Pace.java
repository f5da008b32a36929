package io.cairn.bench.largedata;

import java.util.Locale;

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

    /** Parses {@code max}, {@code 20000} or {@code 50%}. */
    static Pace of(String text) {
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

    /** Converts a share of the given maximum throughput to a fixed rate. */
    Pace after(double max) {
        return share > 0 ? new Pace(share * max, share) : this;
    }

    boolean isMax() {
        return perSecond == 0 && share == 0;
    }

    @Override
    public String toString() {
        if (isMax()) {
            return "max";
        }
        String rate = String.format(Locale.ROOT, "%,.0f/s", perSecond);
        return share > 0 ? String.format(Locale.ROOT, "%.0f %% (%s)", 100 * share, rate) : rate;
    }
}
