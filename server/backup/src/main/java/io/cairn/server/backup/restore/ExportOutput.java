package io.cairn.server.backup.restore;

import java.io.IOException;
import java.util.List;

/**
 * Receives an export.
 *
 * <p><i>Confined to the exporting thread.</i>
 */
public interface ExportOutput {
    /** Receives the databases that have a selected key, before all commands, if the request asks for them. */
    default void databases(List<Integer> withKeys) throws IOException {}

    /** Receives the database of the following commands. */
    void select(int db) throws IOException;

    /** Receives a command. */
    void command(byte[]... args) throws IOException;

    /** Waits for the results of the commands so far, if there are any, and throws if one has failed. */
    default void confirm() throws IOException {}

    /** Receives the next part of the RDB data. */
    void rdb(byte[] bytes) throws IOException;

    /** Receives a message for the user about something that the export leaves out. */
    void note(String text) throws IOException;

    /** Receives each of the first few listed names that exist in no database. */
    void missing(byte[] name) throws IOException;

    /** Runs often, also while keys are read that yield no output. An exception ends the export. */
    default void keepAlive() throws IOException {}
}
