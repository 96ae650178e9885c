package ordeal.jvm;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * The volatile fields and synchronized methods of one class loader's classes. It reads class files, because a
 * transformer must not load the program's classes.
 */
final class Members {
    private static final Declared NONE = new Declared();

    private final Map<String, Declared> classes = new ConcurrentHashMap<>();

    private static final class Declared extends ClassVisitor {
        final Set<String> synchronizing = new HashSet<>();
        String superclass;

        Declared() {
            super(Opcodes.ASM9);
        }

        @Override
        public FieldVisitor visitField(int access, String name, String type, String signature, Object value) {
            if ((access & Opcodes.ACC_VOLATILE) != 0) {
                synchronizing.add(name + type);
            }
            return null;
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] exceptions) {
            if ((access & Opcodes.ACC_SYNCHRONIZED) != 0) {
                synchronizing.add(name + type);
            }
            return null;
        }
    }

    /** `member` is a name followed by its descriptor. It also counts if it overrides a synchronized method. */
    boolean synchronizes(ClassLoader loader, String owner, String member) {
        // The synchronized methods of the JDK, such as those of StringBuffer and Throwable, rarely guard shared state.
        for (String name = owner; name != null && !name.startsWith("java/") && !name.startsWith("["); ) {
            Declared declared = classes.get(name);
            if (declared == null) {
                declared = read(loader, name);
            }
            if (declared.synchronizing.contains(member)) {
                return true;
            }
            name = declared.superclass;
        }
        return false;
    }

    void add(ClassReader reader) {
        classes.put(reader.getClassName(), declaredIn(reader));
    }

    private Declared read(ClassLoader loader, String name) {
        Declared declared;
        try (InputStream file = loader.getResourceAsStream(name + ".class")) {
            declared = file == null ? NONE : declaredIn(new ClassReader(file));
        } catch (IOException | IllegalArgumentException unreadable) {
            declared = NONE;
        }
        classes.put(name, declared);
        return declared;
    }

    private static Declared declaredIn(ClassReader reader) {
        Declared declared = new Declared();
        declared.superclass = reader.getSuperName();
        reader.accept(declared, ClassReader.SKIP_CODE | ClassReader.SKIP_DEBUG);
        return declared;
    }
}
