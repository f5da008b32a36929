package io.cairn.bench.locks;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.LineNumberNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.TryCatchBlockNode;

/**
 * Finds the source lines that hold a lock: those of a synchronized method or block, and those of a try block whose
 * finally block calls {@code unlock}. A lock is named after its field, and a monitor after the class that takes it.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LockRegions {
    private record Region(String method, IntPredicate lines, String lock) {}

    private final ClassLoader classes;
    private final Map<String, List<Region>> regions = new HashMap<>();

    LockRegions(ClassLoader classes) {
        this.classes = classes;
    }

    /**
     * Returns the locks that a frame holds.
     *
     * @param method the name, followed by the descriptor
     */
    Set<String> heldAt(String className, String method, int line) {
        return regions.computeIfAbsent(className, this::read).stream()
                .filter(region -> region.method.equals(method) && region.lines.test(line))
                .map(Region::lock)
                .collect(Collectors.toSet());
    }

    private List<Region> read(String className) {
        ClassNode type = new ClassNode();
        try (InputStream bytes = classes.getResourceAsStream(className.replace('.', '/') + ".class")) {
            if (bytes == null) {
                return List.of(); // a lambda or a native frame
            }
            new ClassReader(bytes).accept(type, ClassReader.SKIP_FRAMES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<Region> found = new ArrayList<>();
        for (MethodNode method : type.methods) {
            if ((method.access & Opcodes.ACC_SYNCHRONIZED) != 0) {
                found.add(new Region(method.name + method.desc, line -> true, simpleName(type.name)));
            }
            for (TryCatchBlockNode block : method.tryCatchBlocks) {
                String lock = block.type == null ? releasedLock(type, block) : null;
                if (lock != null) {
                    found.add(new Region(method.name + method.desc, lines(block)::get, lock));
                }
            }
        }
        return found;
    }

    private static @Nullable String releasedLock(ClassNode type, TryCatchBlockNode block) {
        for (AbstractInsnNode at = block.handler; at != null && at.getOpcode() != Opcodes.ATHROW; at = at.getNext()) {
            if (at.getOpcode() == Opcodes.MONITOREXIT) {
                return simpleName(type.name);
            }
            if (at instanceof MethodInsnNode call && call.name.equals("unlock")) {
                return at.getPrevious() instanceof FieldInsnNode field
                        ? simpleName(field.owner) + "." + field.name
                        : simpleName(type.name);
            }
        }
        return null;
    }

    /** The compiler also protects the start of the handler, which has the line that releases the lock. */
    private static BitSet lines(TryCatchBlockNode block) {
        BitSet lines = new BitSet();
        for (AbstractInsnNode at = block.start; !at.equals(block.end) && !at.equals(block.handler); at = at.getNext()) {
            if (at instanceof LineNumberNode number) {
                lines.set(number.line);
            }
        }
        return lines;
    }

    private static String simpleName(String internalName) {
        return internalName.substring(internalName.lastIndexOf('/') + 1);
    }
}
