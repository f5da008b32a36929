package io.cairn.server.session;

/**
 * What a client of a cluster has said about requests that follow: ASKING, READONLY; and the slot of the script that runs for it.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class SlotMode {
    /** How far ASKING reaches. */
    private enum Asking {
        NO,
        /** For the request that comes. */
        NEXT,
        /** For this one; if that is MULTI, up to EXEC. */
        THIS
    }

    private Asking asking = Asking.NO;
    private boolean readOnly;
    private int scriptSlot = -1;
    private boolean keepsSlot;

    SlotMode() {}

    /** A request comes; {@code inMulti}: within a transaction. */
    public void nextRequest(boolean inMulti) {
        if (asking != Asking.NO && !inMulti) {
            asking = asking == Asking.NEXT ? Asking.THIS : Asking.NO;
        }
    }

    /** The request that was admitted is put off, and comes again. */
    public void sameRequest(boolean inMulti) {
        if (asking == Asking.THIS && !inMulti) {
            asking = Asking.NEXT;
        }
    }

    /** Says that the next request may use a slot that is on its way here. */
    public void ask() {
        asking = Asking.NEXT;
    }

    /** Whether this request, or the next, may use a slot that is on its way here. */
    public boolean isAsking() {
        return asking != Asking.NO;
    }

    /** Whether the client reads from replicas. */
    public boolean isReadOnly() {
        return readOnly;
    }

    /** Sets {@link #isReadOnly()}. */
    public void readOnly(boolean now) {
        readOnly = now;
    }

    /** Slot of the keys that a script has declared or come to; -1 if there is none yet. */
    public int scriptSlot() {
        return scriptSlot;
    }

    /** Sets {@link #scriptSlot()}. */
    public void ofScript(int slot) {
        scriptSlot = slot;
    }

    /** Whether {@link #scriptSlot()} is wholly this node's for as long as the script runs. */
    public boolean keepsSlot() {
        return keepsSlot;
    }

    /** Sets {@link #keepsSlot()}. */
    public void keepsSlot(boolean keeps) {
        keepsSlot = keeps;
    }

    void reset() {
        asking = Asking.NO;
        readOnly = false;
    }
}
