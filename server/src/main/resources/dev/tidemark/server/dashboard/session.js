// Who the user is and what this broker lets them see. The broker checks each request again.

import { devToken, request } from "./api.js";

/** Current once a page is open. @type {Session} */
export const session = { user: null, cluster: false, changes: false, schemas: false };

/** @type {string | null} */
let loadedWithToken = null;

/** The token of `tidemark dev` turns the forms on, and may arrive after the first page. */
export const isSessionCurrent = () => loadedWithToken === devToken();

export async function loadSession() {
  const token = devToken();
  Object.assign(session, await request("api/session"));
  loadedWithToken = token;
}
