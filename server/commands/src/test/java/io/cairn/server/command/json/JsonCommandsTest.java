package io.cairn.server.command.json;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.JsonDialect;
import io.cairn.server.command.CommandScript;
import io.cairn.server.command.ReplyTable;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.resp.ReplyEncoder;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The replies, errors and limits of the JSON commands. No peer has the module, so the expectations are written out. */
class JsonCommandsTest extends CommandScript {
    @BeforeEach
    void addCommands() {
        node.with(JsonCommands.commands());
    }

    private String reply(String... words) {
        ReplyBuffer out = new ReplyBuffer(new byte[64]);
        ReplyEncoder.write(out, node.run(Stream.of(words).map(Latin1::bytes).toArray(byte[][]::new)), 2);
        ByteArrayOutputStream resp = new ByteArrayOutputStream();
        out.chunks().forEach(chunk -> resp.write(chunk.bytes(), chunk.from(), chunk.length()));
        return ReplyTable.show(Latin1.text(resp.toByteArray()));
    }

    private void check(String table) {
        ReplyTable.check(table, this::reply);
    }

    @Test
    void setsAndGets() {
        check("""
                JSON.SET k $.a 1 => -ERR new objects must be created at the root
                JSON.SET k $ 1 XX => nil
                JSON.SET k $ {`a`:1,`b`:{`a`:[1,2]},`c`:null} NX => +OK
                TYPE k => +ReJSON-RL
                EXPIRE k 1000 => :1
                JSON.SET k . {`a`:1,`b`:{`a`:[1,2]},`c`:null} => +OK
                PERSIST k => :1
                JSON.SET k $ 1 NX => nil
                JSON.SET k $ 1 NX XX => -ERR syntax error
                JSON.SET k $.d true XX => nil
                JSON.SET k d true => +OK
                JSON.SET k $.x.y 1 => nil
                JSON.SET k $.*.y 1 => -Err wrong static path
                JSON.SET k $.b.a[2] 1 => -ERR array index out of range
                JSON.SET k $.b.a[-1] 3 => +OK
                JSON.GET k => {`a`:1,`b`:{`a`:[1,3]},`c`:null,`d`:true}
                JSON.GET k $..a => [1,[1,3]]
                JSON.GET k ..a => 1
                JSON.GET k $.x => []
                JSON.GET k .x => -ERR Path does not exist
                JSON.GET k a .d a => {`a`:1,`.d`:true}
                JSON.GET k a $.x => {`a`:[1],`$.x`:[]}
                JSON.GET k INDENT _ NEWLINE / SPACE ~ NOESCAPE $.b => [/_{/__`a`:~[/___1,/___3/__]/_}/]
                JSON.GET k FORMAT EXPAND $ => -ERR FORMAT argument is not supported on RESP2
                JSON.GET none => nil
                SET s 1 => +OK
                JSON.GET s => -Existing key has wrong Redis type
                JSON.SET s $ 1 => -Existing key has wrong Redis type
                GET k => -WRONGTYPE Operation against a key holding the wrong kind of value
                SORT k => -WRONGTYPE Operation against a key holding the wrong kind of value
                JSON.MSET k $.a 2 m $ {`a`:5} => +OK
                JSON.MSET k $.a 3 n $ {} n $.a 1 => -ERR new objects must be created at the root
                JSON.MSET k $.a 3 m $.a x => -expected value at line 1 column 1
                JSON.MGET k m s none $.a => *4 [2] [5] nil nil
                JSON.MGET k m d => *2 true nil
                JSON.SET k $..a 0 => +OK
                JSON.MERGE k $ {`a`:null,`b`:{`e`:{`f`:null,`g`:1}},`c`:{`h`:[null]}} => +OK
                JSON.GET k => {`d`:true,`b`:{`a`:0,`e`:{`g`:1}},`c`:{`h`:[null]}}
                JSON.MERGE k $.new {`a`:null} => +OK
                JSON.GET k new => {`a`:null}
                """);
    }

    @Test
    void storesCanonicalText() {
        check("""
                JSON.SET k $ [1.0,1.50,1e2,1E16,1e15,1e-5,1e-6,-0,5e-324,2e23,1.6350000000001313E+308] => +OK
                JSON.GET k => [1.0,1.5,100.0,1e16,1000000000000000.0,0.00001,1e-6,-0.0,5e-324,2e23,1.6350000000001313e308]
                JSON.SET k $ [-9223372036854775808,18446744073709551615,18446744073709551616] => +OK
                JSON.GET k => [-9223372036854775808,18446744073709551615,1.8446744073709552e19]
                JSON.SET k $ {`a`:1,`b`:`\\/\\u0041\\u001F\\u000a`,`\\u0061`:2} => +OK
                JSON.GET k => {`a`:2,`b`:`/A\\u001f\\n`}
                JSON.SET k $ `\\ud83d\\ude00\\u00e9\\n` => +OK
                JSON.STRLEN k => :7
                """);
        List<String> invalid = List.of(
                "",
                "[1,]",
                "{\"a\"}",
                "1 2",
                "01",
                "1e999",
                "NaN",
                "'a'",
                "\"\\ud83d\"",
                "\"\\ude00\"",
                "\"\n\"",
                "\"\u00c0\u0080\"",
                "\"\u00ed\u00a0\u0080\"",
                "\"\u00e9\"",
                "\u00ef\u00bb\u00bf1",
                "[1]]",
                "tru");
        for (String text : invalid) {
            for (String padded : List.of(text, " ".repeat(70_000) + text)) {
                String reply = reply("JSON.SET", "k", "$", padded);
                assertTrue(reply.matches("-(.* at line \\d+ column \\d+|invalid UTF-8)"), text + ": " + reply);
            }
        }
        assertEquals(":7", reply("JSON.STRLEN", "k"));
    }

    @Test
    void selectsWithPathsAndFilters() {
        check("""
                JSON.SET k $ {`n`:2,`a`:[{`p`:1,`s`:`ab`},{`p`:2.0,`s`:`B`,`t`:[1]},{`p`:`2`},{`t`:[1]},7],`x.'y`:0} => +OK
                JSON.GET k $.a[0,-1,9] => [{`p`:1,`s`:`ab`},7]
                JSON.GET k $.a[:3:2].p => [1,`2`]
                JSON.GET k $.a[-4:-3].s => [`B`]
                JSON.GET k $['x.\\'y',`n`] => [0,2]
                JSON.GET k .a.[1].t[0] => 1
                JSON.GET k ['n'] => 2
                JSON.GET k $..t..* => [1,1]
                JSON.GET k $.a[?(@.p==2)].s => [`B`]
                JSON.GET k $.a[?@.p<$.n].s => [`ab`]
                JSON.GET k $.a[?(@.p!=2)].p => [1,`2`]
                JSON.GET k $.a[?(@.t&&@.s||@.p=='2')].p => [2.0,`2`]
                JSON.GET k $.a[?(@.t&&(@.s||@.p=='2'))].p => [2.0]
                JSON.GET k $.a[?(@.s>`Z`)].p => [1]
                JSON.GET k $.a[?(@.t==$.a[1].t)].t => [[1],[1]]
                JSON.GET k $.a[?(@.s=~'(?i)^b')].s => [`B`]
                JSON.GET k $.a[?(@.s=~'(')] => []
                JSON.GET k $.a[?(@>=6.5)] => [7]
                JSON.GET k $[?(@==0)] => [0]
                JSON.GET k $.a[::0] => -Error occurred at position 8, before `]`: expected a positive step
                """);
    }

    @Test
    void followsRedisOnSeveralValuesScalarsAndOverlappingPaths() {
        check("""
                JSON.SET k $ [{`n`:1,`t`:[`a`]},{`n`:2,`t`:[`b`,`a`]},{`n`:3,`t`:[`b`]},{`n`:4,`t`:[]}] => +OK
                JSON.GET k $[?@.t[*]=='a'].n => [1,2]
                JSON.GET k $[?@.t[*]!='a'].n => [3,4]
                JSON.GET k $[?@.t[*]=~'^b'].n => [2,3]
                JSON.GET k $[?@.t[*]].n => [1,2,3]
                JSON.GET k $[?@.n>$[1:3].n].n => [3,4]
                JSON.GET k $[?@.t[?@==$[0].t[0]]].n => -ERR '$' in a nested filter is not supported
                JSON.GET k $[?@.t[?@=='a']&&@.n>$[0].n].n => [2]
                JSON.GET k $..[?@>2] => [3,4]
                JSON.GET k $[*].t[-7] => [`a`,`b`,`b`]
                JSON.SET k $[-7].m 0 => +OK
                JSON.GET k $[0].m => [0]
                JSON.SET k $ {`r`:[[7,8],[9,10]]} => +OK
                JSON.ARRPOP k $..* => *7 [9] 8 10 nil nil nil nil
                JSON.GET k => {`r`:[[7]]}
                JSON.SET k $ {`c`:{`x`:0,`c`:{`c`:{}}}} => +OK
                JSON.MERGE k $..c {`x`:null,`s`:1} => +OK
                JSON.GET k => {`c`:{`c`:{`c`:{`s`:1},`s`:1},`s`:1}}
                JSON.MERGE k $..c {`c`:null} => +OK
                JSON.GET k => {`c`:{`s`:1}}
                JSON.SET k $ {`a`:[4,5],`b`:1} => +OK
                JSON.MSET k $.a [] k $.a[0] 6 k $.b 2 k $[?@==1] 3 m $ 0 => +OK
                JSON.MGET k m . => *2 {`a`:[],`b`:3} 0
                """);
    }

    @Test
    void refusesNarrowArraysOfAClient() {
        check("""
                JSON.SET k $ [3] FPHA FP16 => -ERR FPHA is supported only with FP64
                JSON.SET k $ [3] FPHA BF16 => -ERR FPHA is supported only with FP64
                JSON.SET k $ [3] FPHA FP32 => -ERR FPHA is supported only with FP64
                JSON.SET k $ [3] NX FPHA FP64 => +OK
                JSON.GET k => [3.0]
                """);
    }

    /** The strings are a letter of Unicode 9, an emoji of Unicode 14, and an old letter. */
    @Test
    void refusesAClientToClassifyNewLetters() {
        String refused = "-ERR the regular expression has a class or ignores case, and a string has a character that"
                + " is newer than its Unicode tables";
        check("""
                JSON.SET k $ [[`\\ua7ae`],[`\\ud83e\\udd79`,`\\u5c71`]] => +OK
                JSON.STRLEN k $[0][?@=~'\\w'] => REFUSED
                JSON.DEL k $[0][?@=~'(?i)x'] => REFUSED
                JSON.STRLEN k $[0][?@=~'^.$'] => *1 :3
                JSON.STRLEN k $[1][?@=~'\\w'] => *1 :3
                JSON.STRLEN k $[1][?@=~'\\p{So}'] => REFUSED
                """.replace("REFUSED", refused));
        replayAsRedis();
        check("JSON.DEL k $[0][?@=~'(?i)x'] => :0\n");
    }

    private void replayAsRedis() {
        node.batch().commit();
        node.batch().mode().streaming(true);
        node.batch().mode().replays(JsonDialect.REDIS);
    }

    @Test
    void roundsTheArraysOfNumbersInAStream() {
        replayAsRedis();
        check("""
                JSON.SET k $ {`[1]`:[[1,4e3],[0.123456789,-1e-9],[]],`n`:0.123456789} FPHA fp16 => +OK
                JSON.GET k => {`[1]`:[[1.0,4000.0],[0.1235,-0.0],[]],`n`:0.123456789}
                JSON.SET k $ [0.123456789,257] XX FPHA BF16 => +OK
                JSON.GET k => [0.1235,256.0]
                JSON.SET k $ [0.123456789] FPHA FP32 NX => nil
                JSON.SET k $ [0.123456789,3] FPHA FP32 => +OK
                JSON.GET k => [0.12345679,3.0]
                JSON.SET k $ [0.123456789,3] FPHA FP64 => +OK
                JSON.GET k => [0.123456789,3.0]
                JSON.SET k $ [0.1,`a`,0.1] FPHA FP16 => +OK
                JSON.GET k => [0.0999755859375,`a`,0.1]
                JSON.SET k $ [65519] FPHA FP16 => +OK
                JSON.SET k $ [65520] FPHA FP16 => -value out of range for F16
                JSON.SET k $ [1e39] FPHA FP32 => -value out of range for F32
                JSON.SET k $ [1] FPHA FP8 => -ERR invalid FPHA type
                JSON.SET k $ [1] FPHA => -ERR wrong number of arguments for 'json.set' command
                JSON.GET k => [65500.0]
                """);
    }

    @Test
    void refusesAReadWhoseExpressionRedisMayReadDifferently() {
        reply("JSON.SET", "k", "$", "[\"caf\\u00e9\"]");
        for (String valid : List.of("\\bcaf", "\\u00e9", "\\p{Letter}", "(?x) c a f", ".{1001,}", "[a-z&&c]", "f**")) {
            assertTrue(reply("JSON.GET", "k", "$[?@=~'" + valid + "']").startsWith("-ERR Redis may read"), valid);
            assertTrue(reply("JSON.STRLEN", "k", "[?@=~'" + valid + "']").startsWith("-ERR Redis may read"), valid);
        }
        for (String invalid : List.of("(c", "c)", "[c", "c(?=a)", "(?<!a)c")) {
            assertEquals("[]", reply("JSON.GET", "k", "$[?@=~'" + invalid + "']"), invalid);
        }
    }

    @Test
    void filtersThousandsOfElementsWithOrdinaryExpressions() {
        String mails = IntStream.range(0, 5000)
                .mapToObj(i -> "\"ann.berg" + i + "@mail.example.org\"")
                .collect(Collectors.joining(",", "[", "]"));
        reply("JSON.SET", "k", "$", mails);
        String filter = "@=~'^\\w+' && @=~'^[a-z0-9._+-]{1,64}@[a-z0-9.-]{1,255}[.][a-z]{2,63}$'";
        assertEquals(mails, reply("JSON.GET", "k", "$[?" + filter + "]"));
    }

    @Test
    void changesScalarsAndArrays() {
        check("""
                JSON.NUMINCRBY k $ 1 => -ERR could not perform this operation on a key that doesn't exist
                JSON.SET k $ {`i`:2,`d`:2.0,`b`:true,`s`:`x`,`a`:[1,2,3]} => +OK
                JSON.NUMINCRBY k $.* 1 => [3,3.0,null,null,null]
                JSON.NUMMULTBY k .* 2 => 6.0
                JSON.NUMPOWBY k i 2 => 36
                JSON.NUMMULTBY k $.* 1e308 => -ERR result is not a number
                JSON.NUMINCRBY k s 1 => -ERR Path does not exist or does not contains a number
                JSON.NUMINCRBY k $['i','i'] 1 => [37,38]
                JSON.TOGGLE k $.* => *5 nil nil :0 nil nil
                JSON.TOGGLE k b => true
                JSON.TOGGLE k => -ERR wrong number of arguments for 'json.toggle' command
                JSON.STRAPPEND k $.s `\\n` => *1 :2
                JSON.STRAPPEND k `y` => -ERR Path does not exist or not a string
                JSON.ARRAPPEND k a 4.0 [5] => :5
                JSON.ARRINSERT k $.a -5 0 => *1 :6
                JSON.ARRINSERT k $.a 7 0 => -ERR index out of bounds
                JSON.ARRINDEX k a 4 => :-1
                JSON.ARRINDEX k a [5] => :5
                JSON.ARRINDEX k $.* 4.0 1 -1 => *5 nil nil nil nil :4
                JSON.ARRINDEX k s 1 => -WRONGTYPE wrong type of path value - expected array
                JSON.ARRPOP k a => [5]
                JSON.ARRPOP k $.a -9 => *1 0
                JSON.ARRTRIM k a 1 -2 => :2
                JSON.RESP k $['i','d','b','a'] => *4 :38 6 +true *3 +[ :2 :3
                JSON.TYPE k $.* => *5 integer number boolean string array
                JSON.OBJKEYS k => *5 i d b s a
                JSON.OBJLEN k $..* => *7 nil nil nil nil nil nil nil
                JSON.ARRLEN k a => :2
                JSON.DEBUG MEMORY k $.a => *1 :5
                JSON.CLEAR k $.* => :3
                JSON.CLEAR k $.* => :0
                JSON.ARRPOP k a => nil
                JSON.FORGET k $['i','s'] => :2
                JSON.GET k => {`a`:[],`d`:0,`b`:true}
                JSON.DEL k $..* => :3
                EXISTS k => :0
                JSON.DEL k => :0
                """);
    }

    @Test
    void limitsNestingPathsAndWork() {
        String deepest = "[".repeat(128) + "]".repeat(128);
        assertTrue(reply("JSON.SET", "k", "$", "[" + deepest + "]").startsWith("-recursion limit exceeded"));
        assertEquals("+OK", reply("JSON.SET", "k", "$", deepest));
        assertEquals("-ERR recursion limit exceeded", reply("JSON.SET", "k", "$[0]", deepest));
        assertEquals("-ERR recursion limit exceeded", reply("JSON.ARRAPPEND", "k", "$", deepest));
        String tooMuch = "-ERR the path needs too much work for a document of this size";
        assertEquals(tooMuch, reply("JSON.DEL", "k", "$" + "..*".repeat(8) + ".x"));
        assertEquals(tooMuch, reply("JSON.GET", "k", "$" + "[0,0,0,0]".repeat(100) + ".x"));
        assertTrue(reply("JSON.GET", "k", "$" + ".a".repeat(257)).startsWith("-ERR the path has more than 256"));
        assertTrue(reply("JSON.GET", "k", "$[?" + "(".repeat(9999)).startsWith("-ERR the path has more than 256"));
        assertTrue(reply("JSON.GET", "k", "a".repeat((1 << 20) + 1)).startsWith("-ERR the path is longer"));
        assertEquals(deepest, reply("JSON.GET", "k"));
        reply("JSON.SET", "k", "$", "[\"" + "a".repeat(100) + "\"]");
        assertEquals("[]", reply("JSON.GET", "k", "$[?@=~'(a*)*b']"));
        for (String huge :
                List.of("((a{999}){999}){999}", "(a{999})(?i){999}", "(a{999}[)]){999}", "(a{999}\\)){999}")) {
            assertEquals("-ERR the regular expression is too large", reply("JSON.GET", "k", "$[?@=~'" + huge + "']"));
        }
        for (String endless : List.of("(?i)\\x{1c80}", "(?si:[^a-\\x{2000}])", "(?i)\u00e1\u00b2\u0088")) {
            assertTrue(reply("JSON.GET", "k", "$[?@=~'" + endless + "']").endsWith("U+1C80 to U+1C88"), endless);
        }
        assertEquals("[]", reply("JSON.GET", "k", "$[?@=~'(?i)[b-\\x{1c7f}\\x{1c89}-\\x{1ffff}]x']"));
    }

    /** The strings are an accented letter, an Arabic digit, a no-break space and a hyphen. */
    @Test
    void matchesUnicodeClassesAndRefusesWritesThatMayDiffer() {
        String refused = "-ERR a write cannot use a regular expression that Redis may read differently";
        check("""
                JSON.SET k $ [{`s`:`\\u00e9`,`n`:0},{`s`:`\\u0663`,`n`:1},{`s`:`\\u00a0`,`n`:2},{`s`:`-`,`n`:3}] => +OK
                JSON.GET k $[?@.s=~'(?i)^\\w$'].n => [0,1]
                JSON.GET k $[?@.s=~'\\W'].n => [2,3]
                JSON.GET k $[?@.s=~'\\d'].n => [1]
                JSON.GET k $[?@.s=~'[\\D]'].n => [0,2,3]
                JSON.GET k $[?@.s=~'\\s'].n => [2]
                JSON.GET k $[?@.s=~'(?i)\\S'].n => [0,1,3]
                JSON.GET k $[?@.s=~'[^]\\s[:punct:]]'].n => [0,1]
                JSON.GET k $[?@.s=~'[\\w-]'].n => [0,1,3]
                JSON.DEL k $[?@.s=~'\\b'] => REFUSED
                JSON.DEL k $[?@.s=~'[\\W]'] => REFUSED
                JSON.DEL k $[?@.s=~'\\u00e9'] => REFUSED
                JSON.DEL k $[?@.s=~'[a-z&&b]'] => REFUSED
                JSON.DEL k $[?@.s=~'^\\w{1,2}$'] => :2
                JSON.DEL k $[?@.n==3&&@.s=~'\\B'] => :1
                """.replace("REFUSED", refused));
    }

    /** Fuzzes the path parser and the evaluation with sequences of tokens and stray bytes. */
    @Seeded(runs = 1, longRuns = 30)
    void answersAnyPathWithoutAnInternalError(long seed) {
        Random random = new Random(seed);
        String[] tokens = ("$ @ . .. * [ ] ( ) ? , : - 0 1 9223372036854775807 -9223372036854775808 1.5 a b ' \" \\"
                        + " == != < >= =~ && || true null .a .b [0] [-1] [*] [1:] ['a'] [?(@ [?(@.a )] )] 'a{2}' $.a")
                .split(" ");
        String[][] commands = {
            {"JSON.GET"}, {"JSON.DEL"}, {"JSON.SET", "[{}]"}, {"JSON.ARRPOP"}, {"JSON.MERGE", "{\"a\":null}"}
        };
        int valid = 0;
        for (int round = 0; round < 4000; round++) {
            StringBuilder path = new StringBuilder(random.nextBoolean() ? "$" : "");
            for (int i = random.nextInt(7); i > 0; i--) {
                int first = random.nextBoolean() ? 0 : tokens.length - 13;
                path.append(
                        random.nextInt(40) == 0
                                ? (char) random.nextInt(256)
                                : tokens[random.nextInt(first, tokens.length)]);
            }
            String[] command = commands[random.nextInt(commands.length)];
            reply("JSON.SET", "k", "$", "{\"a\":[[1,\"aa\"],{\"a\":1.5,\"b\":null},[]],\"b\":true}");
            String text = path.toString();
            String reply = assertDoesNotThrow(
                    () -> command.length == 1 ? reply(command[0], "k", text) : reply(command[0], "k", text, command[1]),
                    command[0] + " " + text);
            valid += reply.startsWith("-Error occurred") ? 0 : 1;
        }
        assertTrue(valid > 200, "valid paths: " + valid);
    }
}
