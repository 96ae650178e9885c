package ordeal.jvm;

import java.lang.instrument.ClassFileTransformer;
import java.security.ProtectionDomain;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.regex.Pattern;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Inserts a call of Stalls before each point at which a thread synchronizes with others. The call changes no
 * member, local variable or stack frame, so reflection and serialization see the same class.
 */
public final class Instrumenter implements ClassFileTransformer {
    private static final String OWN_PACKAGE = "ordeal/jvm/";
    /** Some classes of the JDK, such as its compiler and generated accessors, have the program's class loader. */
    private static final Pattern EXCLUDED = Pattern.compile(OWN_PACKAGE + "|jdk/|sun/|com/sun/tools/");
    private static final String CONCURRENT = "java/util/concurrent/";
    /** These classes of java.util.concurrent share nothing between threads. */
    private static final String UNSHARED = CONCURRENT + "(TimeUnit|ThreadLocalRandom|Executors|.*Exception)";

    private static final String ACQUISITIONS = "lock|lockInterruptibly|tryLock|acquire|tryAcquire";

    private final Class<?> stalls;
    private final Map<ClassLoader, Members> members = Collections.synchronizedMap(new WeakHashMap<>());

    public Instrumenter(Class<?> stalls) {
        this.stalls = stalls;
    }

    /** The JVM loads a class unchanged if this throws, as it does for a method that would become too large. */
    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] bytes) {
        if (name == null || EXCLUDED.matcher(name).lookingAt() || !canCallStalls(loader)) {
            return null;
        }
        ClassReader reader = new ClassReader(bytes);
        Members known = members.computeIfAbsent(loader, ignored -> new Members());
        known.add(reader);
        ClassWriter writer = new ClassWriter(reader, 0);
        Points points = new Points(writer, name.replace('/', '.'), loader, known);
        reader.accept(points, 0);
        return points.hasChanged ? writer.toByteArray() : null;
    }

    /** This excludes the classes of the JDK, and those of a class loader that hides the class path. */
    private boolean canCallStalls(ClassLoader loader) {
        try {
            return loader != null && Class.forName(stalls.getName(), false, loader) == stalls;
        } catch (ClassNotFoundException error) {
            return false;
        }
    }

    private static String memberName(String owner, String name) {
        return owner.substring(owner.lastIndexOf('/') + 1) + "." + name;
    }

    private static final class Points extends ClassVisitor {
        private final String className;
        private final ClassLoader loader;
        private final Members members;
        private String file = "Unknown Source";
        boolean hasChanged;

        Points(ClassVisitor next, String className, ClassLoader loader, Members members) {
            super(Opcodes.ASM9, next);
            this.className = className;
            this.loader = loader;
            this.members = members;
        }

        @Override
        public void visitSource(String source, String debug) {
            file = source == null ? file : source;
            super.visitSource(source, debug);
        }

        @Override
        public MethodVisitor visitMethod(int access, String method, String descriptor, String signature, String[] exceptions) {
            MethodVisitor next = super.visitMethod(access, method, descriptor, signature, exceptions);
            return new MethodVisitor(Opcodes.ASM9, next) {
                private String line = "";
                /** An estimate from the order of the instructions, which only decides how often a point is selected. */
                private int monitors = (access & Opcodes.ACC_SYNCHRONIZED) == 0 ? 0 : 1;

                @Override
                public void visitLineNumber(int number, Label start) {
                    line = ":" + number;
                    super.visitLineNumber(number, start);
                }

                @Override
                public void visitInsn(int opcode) {
                    if (opcode == Opcodes.MONITORENTER) {
                        insertBefore("a synchronized block", true);
                        monitors++;
                    } else if (opcode == Opcodes.MONITOREXIT && monitors > 0) {
                        monitors--;
                    }
                    super.visitInsn(opcode);
                }

                @Override
                public void visitFieldInsn(int opcode, String owner, String name, String type) {
                    if (members.synchronizes(loader, owner, name + type)) {
                        boolean reads = opcode == Opcodes.GETFIELD || opcode == Opcodes.GETSTATIC;
                        insertBefore((reads ? "a read" : "a write") + " of the volatile " + memberName(owner, name), false);
                    }
                    super.visitFieldInsn(opcode, owner, name, type);
                }

                /** A synchronized method has its lock before its first instruction, so the point is in its caller. */
                @Override
                public void visitMethodInsn(int opcode, String owner, String name, String type, boolean isInterface) {
                    if (owner.startsWith(CONCURRENT)) {
                        if (!name.equals("<init>") && !owner.matches(UNSHARED)) {
                            insertBefore(memberName(owner, name), name.matches(ACQUISITIONS));
                        }
                    } else if (members.synchronizes(loader, owner, name + type)) {
                        insertBefore("the synchronized " + memberName(owner, name), true);
                    }
                    super.visitMethodInsn(opcode, owner, name, type, isInterface);
                }

                @Override
                public void visitMaxs(int stack, int locals) {
                    super.visitMaxs(stack + 1, locals);
                }

                private void insertBefore(String operation, boolean acquiresLock) {
                    String hook = acquiresLock && monitors == 0 ? "beforeLock" : "beforeOther";
                    super.visitLdcInsn(className + "." + method + "(" + file + line + "), before " + operation);
                    super.visitMethodInsn(Opcodes.INVOKESTATIC, OWN_PACKAGE + "Stalls", hook, "(Ljava/lang/String;)V", false);
                    hasChanged = true;
                }
            };
        }
    }
}
