// The types of each operation of the REST API, read from its OpenAPI document by method and route.
import type { paths } from '../../../clients/typescript/schema';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/** The routes that accept a method, such as `/alerts/{id}`. */
export type Route<M extends Method> = {
  [R in keyof paths]: paths[R][Lowercase<M>] extends { responses: unknown } ? R : never;
}[keyof paths];

export type Operation<M extends Method, R extends keyof paths> = paths[R][Lowercase<M>];

type Json<T> = T extends { content: { 'application/json': infer Content } } ? Content : undefined;

/** What an operation answers if it succeeds. */
export type ResponseOf<O> = O extends { responses: infer All } ? Json<All[keyof All & (200 | 201 | 202 | 204)]> : never;

export type BodyOf<O> = O extends { requestBody?: infer Body } ? Json<NonNullable<Body>> : never;

/** The names of an operation's query parameters. */
export type ParameterOf<O> = O extends { parameters: { query?: infer All } } ? keyof NonNullable<All> : never;
