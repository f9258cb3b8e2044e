package holdfast;

/** A failed call. */
public final class HoldfastException extends RuntimeException {
  private static final long serialVersionUID = 1;
  private final String code;

  HoldfastException(String code, String message) {
    this(code, message, null);
  }

  HoldfastException(String code, String message, Throwable cause) {
    super(message, cause);
    this.code = code;
  }

  /** Returns a stable code, such as "TIMEOUT", or "EXITED" if Holdfast has died. */
  public String code() {
    return code;
  }
}
