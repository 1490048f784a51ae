// SPDX-License-Identifier: BSD-3-Clause
// openapi_test.mjs compiles this against the types that it generates from the market's OpenAPI document.
import createClient from 'openapi-fetch';
import type {paths} from './market.js';

export async function tryMarket(baseUrl: string): Promise<unknown[]> {
  const login = await createClient<paths>({baseUrl}).POST('/login', {body: {user: 'bob'}});
  const client = createClient<paths>({baseUrl, headers: {Authorization: `Bearer ${login.data}`}});
  const params = {path: {key: 'old lamp'}};
  const missing = await client.GET('/auctions/{key}', {params});
  const opened = await client.PUT('/auctions/{key}', {params, body: {title: 'Lamp'}});
  await client.POST('/auctions/{key}/bids', {params, body: {cents: 5}});
  // @ts-expect-error The document says that cents are a number.
  await client.POST('/auctions/{key}/bids', {params, body: {cents: 'many'}});
  const forged = await client.POST('/auctions/{key}/bids', {params, body: {user: 'ann'}});
  const listed = (await client.GET('/auctions', {params: {query: {prefix: 'old', limit: 1}}})).data?.entries?.[0]?.state;
  const state: 'absent' | 'open' | 'closed' | undefined = listed?.state;
  return [missing.response.status, opened.response.status, opened.data?.leader, forged.error?.field, state, listed?.leader];
}
