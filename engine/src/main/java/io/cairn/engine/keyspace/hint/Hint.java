package io.cairn.engine.keyspace.hint;

import java.util.zip.CRC32C;

/**
 * What one SET in the WAL has replaced on the primary.
 *
 * <p><i>Immutable.</i>
 *
 * @param end the position after the command
 * @param checksum the {@linkplain #checksum(int, byte[][]) checksum} of the command
 */
public record Hint(long end, int checksum, OldString replaced) {
    /** Returns whether a command is {@code SET key value [PXAT time]}, whose result never depends on the old value. */
    public static boolean isPlainSet(byte[][] args) {
        return (args.length == 3 || (args.length == 5 && is(args[3], "pxat"))) && is(args[0], "set");
    }

    private static boolean is(byte[] word, String lowerCase) {
        boolean isEqual = word.length == lowerCase.length();
        for (int i = 0; isEqual && i < word.length; i++) {
            isEqual = (word[i] | 0x20) == lowerCase.charAt(i);
        }
        return isEqual;
    }

    /** Returns the CRC-32C of the arguments after the name, plus the length of the key, plus 65,536 times the database. */
    public static int checksum(int db, byte[][] args) {
        CRC32C crc = new CRC32C();
        for (int i = 1; i < args.length; i++) {
            crc.update(args[i], 0, args[i].length);
        }
        return (int) crc.getValue() + args[1].length + (db << Short.SIZE);
    }

    /** Returns whether this hint was recorded for such a command. */
    public boolean isFor(int db, byte[][] args) {
        return isPlainSet(args) && checksum == checksum(db, args);
    }
}
