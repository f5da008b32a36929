package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.ValueType;

/** The constants of the RDB format: opcodes, value types, and length and string encodings. */
final class RdbCodes {
    /** The RDB version of Redis 8.10. */
    static final int FIRST_WITH_TEMPLATES = 15;
    /** The RDB version of Valkey 9.0. Valkey counts on from here, and leaves the lower numbers to Redis. */
    static final int VALKEY = 80;
    /** The header of Valkey has three digits. */
    static final int MAX_VERSION = 999;
    /** Earlier versions have no checksum at the end. */
    static final int FIRST_WITH_CHECKSUM = 5;

    static final int OPCODE_ENTERPRISE_LRU = 107;
    static final int OPCODE_ENTERPRISE_SLOT = 121;
    /** Redis and Valkey number their types upwards from 0, and their opcodes downwards from 255. */
    static final int FIRST_OPCODE = 128;

    static final int OPCODE_HASH_TEMPLATE = 242;
    static final int OPCODE_KEY_META = 243;
    /** Valkey's meaning of the opcode that Redis uses for module key metadata. */
    static final int OPCODE_VALKEY_SLOT_IMPORT = 243;

    static final int OPCODE_SLOT_INFO = 244;
    static final int OPCODE_FUNCTION2 = 245;
    static final int OPCODE_FUNCTION_PRE_GA = 246;
    static final int OPCODE_MODULE_AUX = 247;
    static final int OPCODE_IDLE = 248;
    static final int OPCODE_FREQ = 249;
    static final int OPCODE_AUX = 250;
    static final int OPCODE_RESIZEDB = 251;
    static final int OPCODE_EXPIRETIME_MS = 252;
    static final int OPCODE_EXPIRETIME = 253;
    static final int OPCODE_SELECTDB = 254;
    static final int OPCODE_EOF = 255;

    static final int TYPE_STRING = 0;
    static final int TYPE_LIST = 1;
    static final int TYPE_SET = 2;
    static final int TYPE_ZSET = 3;
    static final int TYPE_HASH = 4;
    static final int TYPE_ZSET_2 = 5;
    static final int TYPE_MODULE = ValueType.RDB_MODULE;
    static final int TYPE_HASH_ZIPMAP = 9;
    static final int TYPE_LIST_ZIPLIST = 10;
    static final int TYPE_SET_INTSET = 11;
    static final int TYPE_ZSET_ZIPLIST = 12;
    static final int TYPE_HASH_ZIPLIST = 13;
    static final int TYPE_LIST_QUICKLIST = 14;
    static final int TYPE_STREAM = 15;
    static final int TYPE_HASH_LISTPACK = 16;
    static final int TYPE_ZSET_LISTPACK = 17;
    static final int TYPE_LIST_QUICKLIST_2 = 18;
    static final int TYPE_STREAM_2 = 19;
    static final int TYPE_SET_LISTPACK = 20;
    static final int TYPE_STREAM_3 = 21;
    static final int TYPE_HASH_METADATA_PRE_GA = 22;
    static final int TYPE_HASH_LISTPACK_EX_PRE_GA = 23;
    static final int TYPE_HASH_METADATA = 24;
    static final int TYPE_HASH_LISTPACK_EX = 25;
    static final int TYPE_STREAM_4 = 26;
    static final int TYPE_STREAM_5 = 27;
    static final int TYPE_ARRAY = 28;
    static final int TYPE_HASH_TEMPLATE_LISTPACK = 29;
    static final int TYPE_HASH_TEMPLATE_LISTPACK_REF = 30;
    static final int TYPE_HASH_TEMPLATE_ARRAY = 31;
    static final int TYPE_HASH_TEMPLATE_ARRAY_REF = 32;
    /** Valkey's meaning of type 22. */
    static final int TYPE_VALKEY_HASH_2 = 22;

    static final int LENGTH_32_BIT = 0x80;
    static final int LENGTH_64_BIT = 0x81;

    static final int STRING_INT8 = 0;
    static final int STRING_INT16 = 1;
    static final int STRING_INT32 = 2;
    static final int STRING_LZF = 3;

    static final int MODULE_EOF = 0;
    static final int MODULE_SINT = 1;
    static final int MODULE_UINT = 2;
    static final int MODULE_FLOAT = 3;
    static final int MODULE_DOUBLE = 4;
    static final int MODULE_STRING = 5;

    static final int ARRAY_STRING = 0;
    static final int ARRAY_INTEGER = 1;
    static final int ARRAY_DOUBLE = 2;
    static final int ARRAY_SHORT_STRING = 3;

    static final int QUICKLIST_PLAIN = 1;
    static final int QUICKLIST_PACKED = 2;

    private RdbCodes() {}

    static boolean isValkey(int version) {
        return version >= VALKEY;
    }

    /** Whether a version is so new that an unknown code is more likely an addition than corruption. */
    static boolean mayHaveAdditions(int version) {
        return version >= FIRST_WITH_TEMPLATES && version != VALKEY;
    }

    static boolean hasTemplates(int version) {
        return version >= FIRST_WITH_TEMPLATES && !isValkey(version);
    }

    static boolean isSupportedType(int type, int version) {
        int last = isValkey(version)
                ? TYPE_VALKEY_HASH_2
                : hasTemplates(version) ? TYPE_HASH_TEMPLATE_ARRAY_REF : TYPE_STREAM_5;
        return type <= TYPE_ZSET_2 || (type >= TYPE_HASH_ZIPMAP && type <= last && type != TYPE_ARRAY);
    }

    /** The name of an unsupported opcode in messages. */
    static String opcodeName(int opcode, int version) {
        if (isValkey(version)) {
            return opcode == 242 ? "embedded command" : "unknown";
        }
        return opcode == 241 ? "key that BLESS protects from eviction" : "unknown";
    }

    /** The name of a type in messages. */
    static String typeName(int type, int version) {
        if (isValkey(version) && type > TYPE_VALKEY_HASH_2) {
            return type == 23 ? "path hash" : "unknown";
        }
        return switch (type) {
            case TYPE_STRING -> "string";
            case TYPE_LIST -> "list";
            case TYPE_SET -> "set";
            case TYPE_ZSET -> "sorted set with text scores";
            case TYPE_HASH -> "hash";
            case TYPE_ZSET_2 -> "sorted set";
            case 6 -> "pre-GA module value";
            case TYPE_ARRAY -> "array";
            case TYPE_MODULE -> "module value";
            case TYPE_HASH_ZIPMAP -> "zipmap hash";
            case TYPE_LIST_ZIPLIST -> "ziplist list";
            case TYPE_SET_INTSET -> "intset set";
            case TYPE_ZSET_ZIPLIST -> "ziplist sorted set";
            case TYPE_HASH_ZIPLIST -> "ziplist hash";
            case TYPE_LIST_QUICKLIST -> "quicklist of ziplists";
            case TYPE_STREAM, TYPE_STREAM_2, TYPE_STREAM_3, TYPE_STREAM_4, TYPE_STREAM_5 -> "stream";
            case TYPE_HASH_LISTPACK -> "listpack hash";
            case TYPE_ZSET_LISTPACK -> "listpack sorted set";
            case TYPE_LIST_QUICKLIST_2 -> "quicklist of listpacks";
            case TYPE_SET_LISTPACK -> "listpack set";
            case 22, 23, 24, 25 -> "hash with expiring fields";
            case 29, 30, 31, 32 -> "hash with a template";
            case 33 -> "Roaring bitmap";
            case 34, 35 -> "set with expiring members";
            case 36 -> "GCRA rate limiter";
            default -> "unknown";
        };
    }
}
