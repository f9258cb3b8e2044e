import { colourClass } from "../../../console/web/ui/theme";

const PATHS = {
  square: <rect x="2" y="2" width="20" height="20" rx="2" />,
  circle: <circle cx="12" cy="12" r="11" />,
  triangle: <path d="M12 2.5 22.5 21.5H1.5Z" stroke="currentColor" strokeWidth="2" strokeLinejoin="round" />,
  cloud: <path d="M6 20a5.5 5.5 0 0 1-.9-10.9 7 7 0 0 1 13.5 1A5 5 0 0 1 18.5 20Z" />,
  lock: <path d="M4 10h3V7a5 5 0 0 1 10 0v3h3v12H4Zm5.5 0h5V7a2.5 2.5 0 0 0-5 0Z" fillRule="evenodd" />,
  person: <path d="M12 2a5 5 0 1 0 0 10 5 5 0 0 0 0-10ZM3 22c0-11 18-11 18 0Z" />,
  log: <path d="M1 6h6v12H1zM9 6h6v12H9zM17 6h6v12h-6z" />,
  check: <path d="m4 13 5.5 5.5L20 6.5" fill="none" stroke="currentColor" strokeWidth="4" />,
  cross: <path d="m4.5 4.5 15 15m0-15-15 15" fill="none" stroke="currentColor" strokeWidth="4" />,
  dot: <circle cx="12" cy="12" r="7" />,
  eye: <circle cx="12" cy="12" r="7" fill="none" stroke="currentColor" strokeWidth="3" />,
  play: <path d="M5 2.5 21 12 5 21.5Z" />,
  pause: <path d="M5 3h5v18H5zM14 3h5v18h-5z" />,
  next: <path d="M4 2.5 15 12 4 21.5ZM17 3h3.5v18H17z" />,
  slow: <path d="M12 3a9 9 0 1 0 9 9M12 7v5l4 3" fill="none" stroke="currentColor" strokeWidth="2.5" />,
  enter: <path d="M20 4v9H5m5-6-6 6 6 6" fill="none" stroke="currentColor" strokeWidth="3" />,
} as const;

type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg viewBox="0 0 24 24" aria-hidden="true">
      {PATHS[name]}
    </svg>
  );
}

const SHAPES = ["triangle", "square", "circle"] as const;

/** Returns the shape of a broker's icon. The shape, colour and id together identify the broker. */
export function brokerShape(broker: number): IconName {
  return SHAPES[broker % SHAPES.length];
}

/** Renders a broker's icon, with a cross if the broker is down. */
export function BrokerMark({ id, isUp = true }: { id: number; isUp?: boolean }) {
  return (
    <span className={isUp ? `${colourClass(id)} k` : "bad"}>
      <Icon name={isUp ? brokerShape(id) : "cross"} />
    </span>
  );
}
