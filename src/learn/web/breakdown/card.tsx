import type { ComponentProps } from "react";

/** Renders a section of a panel. `tag` is a few words next to its title. */
export function Card({ title, tag, id, className = "", children }: ComponentProps<"section"> & { tag?: string }) {
  return (
    <section className={`card ${className}`} id={id} aria-label={title}>
      <header>
        <h2>{title}</h2>
        {tag === undefined ? null : <span className="tag">{tag}</span>}
      </header>
      {children}
    </section>
  );
}
