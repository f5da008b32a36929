package io.cairn.engine.types.json;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.spi.ValueChunks;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Transfers a document in chunks. A row does not show the path of its values, so any change restarts the transfer.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class DocumentChunks extends ValueChunks {
    private final DocumentCommands rest;
    private CommandBatch current;

    @SuppressWarnings("NullAway") // The reader is first called after the batch has been set.
    DocumentChunks(CommandBatch batch, byte[] name, byte[] row) {
        super(name, 0);
        current = batch;
        DocumentRows rows = DocumentRows.readOnly(key -> current.rows().get(Family.ROWS, key));
        rest = new DocumentCommands(Document.open(rows, row).stream(), commands);
    }

    @Override
    protected boolean resend(CommandBatch batch, byte[] row, byte[] rowKey) {
        return false;
    }

    @Override
    protected boolean more(CommandBatch batch, byte[] row) {
        current = batch;
        try {
            rest.next().forEach(this::add);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return rest.isAtEnd();
    }
}
