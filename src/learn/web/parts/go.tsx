import { type ReactNode, type RefObject, useLayoutEffect, useRef } from "react";
import { Icon } from "./icons";

export interface PrimaryButtonProps {
  /**
   * Whether the button's action is in progress. The button stays enabled during this time, because
   * a disabled button loses the keyboard focus.
   */
  readonly isWaiting?: boolean;
  /** `red` for an action that breaks something, `wait` for one that skips or stops. */
  readonly tone?: "" | "red" | "wait";
  /** Whether the button shows the symbol of the Enter key. */
  readonly showsKey?: boolean;
  readonly button?: RefObject<HTMLButtonElement | null>;
  onPress(): void;
  readonly label: ReactNode;
}

/**
 * Whether the last button pressed was a `PrimaryButton`. That button may have been removed together
 * with its step.
 */
let wasPressed = false;

/**
 * Renders the button that leads to the next step. It takes the keyboard focus if the previous
 * step's button was pressed, so that the learner can complete a lesson using only the Enter key.
 */
export function PrimaryButton({ isWaiting = false, tone = "", showsKey, button, onPress, label }: PrimaryButtonProps) {
  const own = useRef<HTMLButtonElement>(null);
  const ref = button ?? own;
  useLayoutEffect(() => {
    const isLost = document.activeElement === null || document.activeElement === document.body;
    if (wasPressed && isLost) ref.current?.focus({ preventScroll: true });
  }, [ref]);
  const press = (): void => {
    wasPressed = true;
    if (!isWaiting) onPress();
  };
  return (
    <button
      ref={ref}
      type="button"
      className={`go ${tone}`}
      aria-disabled={isWaiting}
      onClick={press}
      onBlur={() => {
        wasPressed = false;
      }}
    >
      {label} {showsKey ? <EnterKey /> : null}
    </button>
  );
}

export function EnterKey() {
  return (
    <kbd>
      <Icon name="enter" />
    </kbd>
  );
}
