package pyralog.junit;

/** The broker could not start, or has rejected a test control. The message is the broker's own. */
public class PyralogException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public PyralogException(String message) {
        super(message);
    }

    public PyralogException(String message, Throwable cause) {
        super(message, cause);
    }
}
