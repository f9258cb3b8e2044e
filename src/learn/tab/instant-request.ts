/**
 * Returns as much of a request with a JSON body as the console's routes use. Reading the body of a real request takes
 * real time, during which a simulation would continue.
 */
export function instantRequest(method: string, url: string, body: unknown): Request {
  const arrayBuffer = async (): Promise<ArrayBuffer> => new TextEncoder().encode(JSON.stringify(body ?? null)).buffer;
  return { method, url, headers: new Headers(), arrayBuffer } as Request;
}
