import { SITE } from "../engine/place";

/** Explains what cannot be opened and why, and offers an alternative. */
export function ErrorPage({ title, why }: { title: string; why: string }) {
  return (
    <main className="sorry">
      <h1>{title}</h1>
      <p className="lede">{why}</p>
      <p>
        <a
          className="button primary"
          href={SITE.href}
          onClick={(event) => {
            // Reload the page explicitly, because the browser does not reload it if only the
            // fragment changes.
            event.preventDefault();
            history.replaceState(null, "", SITE.href);
            location.reload();
          }}
        >
          Start a cluster of your own
        </a>
      </p>
    </main>
  );
}
