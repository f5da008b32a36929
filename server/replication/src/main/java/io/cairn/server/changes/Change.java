package io.cairn.server.changes;

import java.util.List;

/**
 * A logged command that changes data.
 *
 * <p><i>Immutable.</i>
 *
 * @param db the database in which it runs
 * @param keys its keys, each name once
 * @param args its name and its arguments
 */
public record Change(int db, List<byte[]> keys, List<byte[]> args) {}
