// Two threads that share a counter until standard input ends. The program then prints whether an update was lost.
// With "racy", they read and write it in separate critical sections, and with "safe" in one.
import java.util.concurrent.locks.ReentrantLock;

public class Racer {
  static class Base {
    volatile int updates;
    private int value;

    synchronized int get() { return value; }

    synchronized void set(int next) { value = next; }
  }

  static class Counter extends Base {}

  static final Counter COUNTER = new Counter();
  static final ReentrantLock LOCK = new ReentrantLock();

  static void update(boolean isRacy) {
    if (isRacy) {
      COUNTER.set(COUNTER.get() + 1);
    } else {
      synchronized (COUNTER) { COUNTER.set(COUNTER.get() + 1); }
    }
    LOCK.lock();
    COUNTER.updates++;
    LOCK.unlock();
  }

  public static void main(String[] arguments) throws Exception {
    Runnable work = () -> {
      try {
        while (true) {
          update(arguments[0].equals("racy"));
          Thread.sleep(1);
        }
      } catch (InterruptedException expected) {
        // The thread ends only if no stall has swallowed the interrupt.
      }
    };
    Thread[] threads = {new Thread(work, "first \"racer\""), new Thread(work, "second racer")};
    for (Thread thread : threads) thread.start();
    System.out.println("started");
    System.in.read();
    for (Thread thread : threads) thread.interrupt();
    for (Thread thread : threads) thread.join();
    System.out.println(COUNTER.get() == COUNTER.updates ? "complete" : "lost");
  }
}
