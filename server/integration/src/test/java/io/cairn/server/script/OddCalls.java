package io.cairn.server.script;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Generates calls with invalid arguments to all functions that are available to scripts. */
public final class OddCalls {
    private static final String[] FUNCTIONS = """
            assert error ipairs rawequal select tonumber tostring type next pairs rawget rawset setmetatable getmetatable
            loadstring xpcall unpack string.byte string.char string.find string.format string.gmatch string.gsub string.len
            string.lower string.match string.rep string.reverse string.sub string.upper table.concat table.foreach
            table.foreachi table.getn table.insert table.maxn table.remove table.sort table.setn math.abs math.acos math.asin
            math.atan math.atan2 math.ceil math.cos math.cosh math.deg math.exp math.floor math.fmod math.frexp math.ldexp
            math.log math.log10 math.max math.min math.mod math.modf math.pow math.rad math.sin math.sinh math.sqrt math.tan
            math.tanh bit.band bit.bor bit.bxor bit.lshift bit.rshift bit.arshift bit.rol bit.ror bit.tobit bit.bnot bit.bswap
            bit.tohex struct.pack struct.unpack struct.size cjson.encode cjson.decode cmsgpack.pack cmsgpack.unpack
            cmsgpack.unpack_one cmsgpack.unpack_limit redis.sha1hex redis.status_reply redis.error_reply redis.set_repl
            coroutine.create coroutine.resume coroutine.status coroutine.wrap coroutine.yield coroutine.running
            """.strip().split("\\s+");

    private static final List<String> SMALL = List.of("0", "1", "2", "3", "-1", "-2", "-0.5", "0.5", "1.5");

    private static final String[] LARGE = """
            1e3 2147483647 2147483648 2147483649 -2147483648 -2147483649 4294967295 4294967296 4294967297 2^53 -2^53 2^53+2 2^63
            -2^63 2^64 1e300 -1e300 1/0 -1/0 0/0 -(0/0) 5e-324
            """.strip().split("\\s+");

    private static final String[] STRINGS = {
        "''",
        "'a'",
        "'abc'",
        "' 12 '",
        "'0x10'",
        "'1e400'",
        "'a\\0b'",
        "'%d'",
        "'%5.1f|%s|%q'",
        "'%'",
        "'[a-'",
        "'(a)(b)'",
        "'i4'",
        "'>I2c0'",
        "'[1,2]'",
        "'{\"a\":1}'",
        "'\\147\\1\\2\\3'",
        "('x'):rep(3000)",
        "('ab '):rep(70000)"
    };

    private static final String[] TABLES = {
        "{}",
        "{1,2,3}",
        "{1,nil,3}",
        "{a=1}",
        "{'b','a','c'}",
        "{[2^31]=1,[-1]=2}",
        "setmetatable({},{__index={1,2}})",
        "setmetatable({1,2},{__len=type,__call=type,__lt=rawequal})",
        "setmetatable({},{__tostring=type})",
        "setmetatable({},{__metatable=1})",
        "string"
    };

    private static final String[] OTHERS = {
        "nil",
        "true",
        "false",
        "rawequal",
        "function() error('e') end",
        "type",
        "coroutine.create(function() end)",
        "cjson.null"
    };

    /** What goes through as many fields, or makes as many values, as such a number says. */
    private static final Set<String> COUNTING =
            Set.of("unpack", "table.insert", "table.concat", "string.rep", "table.remove");

    /** Whose last digit is another one in each library of C. */
    private static final Set<String> INEXACT = Set.of(
            "math.acos",
            "math.asin",
            "math.atan",
            "math.atan2",
            "math.cos",
            "math.cosh",
            "math.exp",
            "math.log",
            "math.log10",
            "math.pow",
            "math.sin",
            "math.sinh",
            "math.tan",
            "math.tanh");

    private OddCalls() {}

    /** A call whose results are returned; one that a real server would take for ever for, or end with, only if {@code withAll}. */
    public static String draw(Random random, boolean withAll) {
        String function = one(random, FUNCTIONS);
        List<String> arguments = new ArrayList<>();
        boolean isLarge = false;
        for (int count = random.nextInt(5); count > 0; count--) {
            int kind = random.nextInt(8);
            boolean isNumber = kind < 3;
            boolean isSmall = isNumber && random.nextInt(3) == 0;
            isLarge |= isNumber && !isSmall;
            arguments.add(
                    isSmall
                            ? SMALL.get(random.nextInt(SMALL.size()))
                            : one(random, isNumber ? LARGE : kind < 5 ? STRINGS : kind < 7 ? TABLES : OTHERS));
        }
        if (!withAll && (INEXACT.contains(function) || (isLarge && COUNTING.contains(function)))) {
            return draw(random, false);
        }
        return "return " + function + "(" + String.join(",", arguments) + ")";
    }

    private static String one(Random random, String[] all) {
        return all[random.nextInt(all.length)];
    }
}
