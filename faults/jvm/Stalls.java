package ordeal.jvm;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Stalls the threads that reach an instrumented point, as the current order specifies, and records each stall. */
public final class Stalls {
    /** How often the order is read, the records are written, and each thread gets another selection of points. */
    private static final long TICK_MS = 20;
    /** One in this many threads is selected at a time, because a race needs another thread that overtakes the stalled one. */
    private static final int THREADS_ONE_IN = 2;
    /** A selection of threads lasts half a second, which is enough for several requests. */
    private static final int TICKS_PER_SELECTION = 25;
    /** Most races lie between two critical sections, so points other than the start of one are selected less often. */
    private static final int OTHER_POINTS_RARER = 8;
    private static final long NS_PER_MS = 1_000_000;

    private static final Queue<String> RECORDS = new ConcurrentLinkedQueue<>();
    private static final ThreadLocal<Selection> SELECTION = new ThreadLocal<>();
    private static volatile Order order;

    private Stalls() {}

    /** One line of the order file: the id of the fault, its seed, the longest stall in milliseconds, and one_in. */
    private static final class Order {
        final String fault;
        final long seed;
        final long longestMs;
        final long oneIn;
        /** The poller advances it, so that a point need not read the clock. */
        volatile long tick;

        Order(String line) {
            String[] fields = line.split("\t");
            fault = fields[0];
            seed = Long.parseLong(fields[1]);
            longestMs = Long.parseLong(fields[2]);
            oneIn = Long.parseLong(fields[3]);
        }
    }

    /** What the seed has selected for one thread during one tick. */
    private static final class Selection {
        Order order;
        long tick;
        boolean hasThread;
        long random;
        long nextStallNs = System.nanoTime();
    }

    /** Instrumented code calls this before it acquires a lock, unless the same method already holds a monitor. */
    public static void beforeLock(String point) {
        reach(point, 1);
    }

    /** Instrumented code calls this before every other point. */
    public static void beforeOther(String point) {
        reach(point, OTHER_POINTS_RARER);
    }

    private static void reach(String point, int rarity) {
        Order current = order;
        if (current == null) {
            return;
        }
        Selection selection = selectionOf(current);
        long random = mix(selection.random + point.hashCode());
        if (!selection.hasThread || Long.remainderUnsigned(random, current.oneIn * rarity) != 0) {
            return;
        }
        if (System.nanoTime() - selection.nextStallNs >= 0) {
            long durationMs = 1 + Long.remainderUnsigned(mix(random), current.longestMs);
            stall(current, point, durationMs);
            // The thread then runs for as long as it was stalled, so it keeps at least half of its time.
            selection.nextStallNs = System.nanoTime() + durationMs * NS_PER_MS;
        }
    }

    private static Selection selectionOf(Order current) {
        Selection selection = SELECTION.get();
        if (selection == null) {
            selection = new Selection();
            SELECTION.set(selection);
        }
        long tick = current.tick;
        if (selection.order != current || selection.tick != tick) {
            long ofThread = mix(current.seed + nameOf(Thread.currentThread()).hashCode());
            selection.order = current;
            selection.tick = tick;
            selection.hasThread = Long.remainderUnsigned(mix(ofThread + tick / TICKS_PER_SELECTION), THREADS_ONE_IN) == 0;
            selection.random = mix(mix(ofThread) + tick);
        }
        return selection;
    }

    /** Virtual threads have no name by default. */
    private static String nameOf(Thread thread) {
        return thread.getName().isEmpty() ? "#" + thread.getId() : thread.getName();
    }

    /** It sleeps instead of parking, because parking would consume a permit that is meant for the program. */
    private static void stall(Order current, String point, long durationMs) {
        Thread thread = Thread.currentThread();
        if (thread.isInterrupted()) {
            return;
        }
        long fromNs = System.nanoTime();
        try {
            for (long leftMs = durationMs; leftMs > 0 && order == current; leftMs -= TICK_MS) {
                Thread.sleep(Math.min(leftMs, TICK_MS));
            }
        } catch (InterruptedException interruption) {
            thread.interrupt();
        }
        String details = ",\"from_ns\":" + fromNs + ",\"to_ns\":" + System.nanoTime();
        record("stall", current.fault, details + ",\"thread\":" + quoted(nameOf(thread)) + ",\"point\":" + quoted(point));
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }

    private static void record(String event, String fault, String details) {
        RECORDS.add("{\"event\":\"" + event + "\",\"fault\":" + quoted(fault) + details + "}\n");
    }

    private static String quoted(String text) {
        StringBuilder json = new StringBuilder("\"");
        for (char one : text.toCharArray()) {
            if (one < ' ' || one > '~' || one == '"' || one == '\\') {
                json.append(String.format("\\u%04x", (int) one));
            } else {
                json.append(one);
            }
        }
        return json.append('"').toString();
    }

    static void start(File directory) throws IOException {
        // Each JVM has its own file, because a launcher may start several, and a fault may restart them.
        File file = File.createTempFile("jvm-", ".jsonl", directory);
        OutputStream log = new FileOutputStream(file);
        Thread poller = new Thread(() -> poll(new File(directory, "order"), log), "ordeal-stalls");
        poller.setDaemon(true);
        poller.start();
    }

    private static void poll(File orderFile, OutputStream log) {
        String followed = "";
        try {
            while (true) {
                String line = new String(Files.readAllBytes(orderFile.toPath()), StandardCharsets.UTF_8);
                if (!line.equals(followed)) {
                    follow(line);
                    followed = line;
                }
                Order current = order;
                if (current != null) {
                    current.tick++;
                }
                StringBuilder lines = new StringBuilder();
                for (String record = RECORDS.poll(); record != null; record = RECORDS.poll()) {
                    lines.append(record);
                }
                log.write(lines.toString().getBytes(StandardCharsets.US_ASCII));
                Thread.sleep(TICK_MS);
            }
        } catch (IOException | InterruptedException error) {
            System.err.println("ordeal: no further threads are stalled in this JVM: " + error);
        } finally {
            order = null;
        }
    }

    private static void follow(String line) {
        Order previous = order;
        order = line.isEmpty() ? null : new Order(line);
        if (previous != null) {
            record("heal", previous.fault, "");
        }
        if (order != null) {
            record("begin", order.fault, "");
        }
    }
}
