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
    /** How often the order is read and the records are written. A long stall notices the heal within this time. */
    private static final long POLL_MS = 20;
    /** The length of a round, in longest stalls. Each round selects other threads and points. */
    private static final int ROUND_LENGTH = 6;
    /** A thread is stalled for at most this part of a round, so that it still makes progress. */
    private static final double STALLED_SHARE = 0.5;
    /** One in this many threads is selected per round. A race needs another thread that overtakes the stalled one. */
    private static final int THREADS_ONE_IN = 2;
    private static final long NS_PER_MS = 1_000_000;

    private static final Queue<String> RECORDS = new ConcurrentLinkedQueue<>();
    private static final ThreadLocal<Budget> BUDGET = new ThreadLocal<>();
    private static volatile Order order;

    private Stalls() {}

    /** One line of the order file: the id of the fault, its seed, the longest stall in milliseconds, and one_in. */
    private static final class Order {
        final String fault;
        final long seed;
        final long longestMs;
        final long oneIn;
        final long beganNs = System.nanoTime();
        /** The poller advances it, so that a point need not read the clock. */
        volatile long round;

        Order(String line) {
            String[] fields = line.split("\t");
            fault = fields[0];
            seed = Long.parseLong(fields[1]);
            longestMs = Long.parseLong(fields[2]);
            oneIn = Long.parseLong(fields[3]);
        }
    }

    /** What remains of one thread's stalls in one round. */
    private static final class Budget {
        Order order;
        long round;
        long random;
        long remainingMs;
    }

    /** Instrumented code calls this before each point, with its description. */
    public static void at(String point) {
        Order current = order;
        if (current == null) {
            return;
        }
        Budget budget = budgetOf(current);
        if (budget.remainingMs > 0 && Long.remainderUnsigned(mix(budget.random + point.hashCode()), current.oneIn) == 0) {
            long random = mix(budget.random ^ budget.remainingMs);
            long durationMs = Math.min(budget.remainingMs, 1 + Long.remainderUnsigned(random, current.longestMs));
            budget.remainingMs -= durationMs;
            stall(current, point, durationMs);
        }
    }

    private static Budget budgetOf(Order current) {
        Budget budget = BUDGET.get();
        if (budget == null) {
            budget = new Budget();
            BUDGET.set(budget);
        }
        long round = current.round;
        if (budget.order != current || budget.round != round) {
            budget.order = current;
            budget.round = round;
            budget.random = mix(mix(current.seed + round) + nameOf(Thread.currentThread()).hashCode());
            boolean isSelected = Long.remainderUnsigned(budget.random, THREADS_ONE_IN) == 0;
            budget.remainingMs = isSelected ? (long) (STALLED_SHARE * ROUND_LENGTH * current.longestMs) : 0;
        }
        return budget;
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
            for (long leftMs = durationMs; leftMs > 0 && order == current; leftMs -= POLL_MS) {
                Thread.sleep(Math.min(leftMs, POLL_MS));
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
                    current.round = (System.nanoTime() - current.beganNs) / (ROUND_LENGTH * current.longestMs * NS_PER_MS);
                }
                StringBuilder lines = new StringBuilder();
                for (String record = RECORDS.poll(); record != null; record = RECORDS.poll()) {
                    lines.append(record);
                }
                log.write(lines.toString().getBytes(StandardCharsets.US_ASCII));
                Thread.sleep(POLL_MS);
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
