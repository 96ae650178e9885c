package ordeal.adapter;

import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** What to call an exception of the client, and what it proves about a record. */
final class Errors {
    private Errors() {}

    /** Kafka's name of the error; UNKNOWN_SERVER_ERROR for what has none. */
    static String name(Throwable error) {
        return org.apache.kafka.common.protocol.Errors.forException(error).name();
    }

    /** Of a refused commit of offsets: the client has exceptions of its own for some, which carry no code. */
    static String commitName(Throwable error) {
        return error instanceof CommitFailedException ? "_COMMIT_FAILED" : name(error);
    }

    /** What may follow a failed call of a transactional producer. */
    static String next(String call, KafkaException error) {
        if (error instanceof ProducerFencedException || error instanceof InvalidProducerEpochException || error instanceof FencedInstanceIdException
            || error instanceof OutOfOrderSequenceException || error instanceof AuthorizationException
            || error instanceof UnsupportedVersionException) {
            return "end";
        }
        boolean repeatable = call.equals("init") || call.equals("commit") || call.equals("abort");
        if (repeatable && (error instanceof TimeoutException || error instanceof InterruptException)) {
            return "again";
        }
        // A call that could not end a transaction leaves nothing to be aborted; what failed before that does.
        return call.equals("send_offsets") || call.equals("commit") ? "abort" : "end";
    }

    static String text(Throwable error) {
        return error.getClass().getSimpleName() + ": " + error.getMessage();
    }

    /**
     * True if send() met the error before it put the record into the accumulator. Only these precede every attempt; an
     * expired batch may have been tried, and the client does not say. Only for errors that came out of send() itself.
     */
    static boolean precedesEveryAttempt(Throwable error) {
        return error instanceof TimeoutException // no metadata, or no memory, within max.block.ms
            || error instanceof RecordTooLargeException
            || error instanceof SerializationException
            || error instanceof InvalidTopicException;
    }

    /** The name of such an error: a timeout of the client's own is not the broker's REQUEST_TIMED_OUT. */
    static String nameBeforeAnyAttempt(Throwable error) {
        return error instanceof TimeoutException ? "_NEVER_SENT" : name(error);
    }
}
