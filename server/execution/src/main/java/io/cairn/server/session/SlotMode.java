package io.cairn.server.session;

/**
 * The cluster routing state of a client: ASKING, READONLY, and the slot of its running script.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class SlotMode {
    /** The request that ASKING applies to. */
    private enum Asking {
        NO,
        /** The next request. */
        NEXT,
        /** The current request or, if that is MULTI, the entire transaction. */
        THIS
    }

    private Asking asking = Asking.NO;
    private boolean readOnly;
    private int scriptSlot = -1;
    private boolean keepsSlot;

    SlotMode() {}

    /** Advances to the next request; {@code inMulti} means inside a transaction. */
    public void nextRequest(boolean inMulti) {
        if (asking != Asking.NO && !inMulti) {
            asking = asking == Asking.NEXT ? Asking.THIS : Asking.NO;
        }
    }

    /** Restores ASKING for an admitted request that is postponed and will be admitted again. */
    public void sameRequest(boolean inMulti) {
        if (asking == Asking.THIS && !inMulti) {
            asking = Asking.NEXT;
        }
    }

    /** Allows the next request to use a slot that is being imported. */
    public void ask() {
        asking = Asking.NEXT;
    }

    /** Whether the current or the next request may use a slot that is being imported. */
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

    /** The slot of the keys that the script has declared or accessed; -1 if there are none yet. */
    public int scriptSlot() {
        return scriptSlot;
    }

    /** Sets {@link #scriptSlot()}. */
    public void ofScript(int slot) {
        scriptSlot = slot;
    }

    /** Whether this node is known to hold all of {@link #scriptSlot()} for the duration of the script. */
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
