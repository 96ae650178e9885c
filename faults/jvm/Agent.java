package ordeal.jvm;

import java.io.File;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.net.URL;
import java.net.URLClassLoader;

/** The Java agent of the fault thread.stall. Its argument is the directory of its host (docs/internals/nemesis.md). */
public final class Agent {
    private Agent() {}

    public static void premain(String directory, Instrumentation instrumentation) throws Exception {
        // The instrumenter and ASM have a class loader of their own, because the program may use another version of ASM.
        File own = new File(Agent.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        URL[] jars = {new File(own.getParentFile(), "instrumenter.jar").toURI().toURL()};
        ClassLoader loader = new URLClassLoader(jars, ClassLoader.getSystemClassLoader().getParent());
        Object instrumenter = loader.loadClass("ordeal.jvm.Instrumenter").getConstructor(Class.class).newInstance(Stalls.class);
        Stalls.start(new File(directory));
        instrumentation.addTransformer((ClassFileTransformer) instrumenter);
    }
}
