/** Reads the errors of `openid-client`. Their messages name only the kind of a fault; what an operator needs is in their properties. */
import { shortLine } from '../../../base/shorten.ts';

/** Of a text that comes from the provider or the browser. */
const maxDetailChars = 600;

type Fields = Readonly<Record<string, unknown>>;

/** The error code of OAuth 2.0, or an empty text. */
export function errorCodeOf(error: unknown): string {
  const code = problemOf(error).error;
  return typeof code === 'string' ? code : '';
}

/** Of a request to the token endpoint: the provider does not accept the client's authentication (RFC 6749, section 5.2). */
export function refusesClient(error: unknown): boolean {
  const status = responseOf(error)?.status;
  const code = errorCodeOf(error);
  if (status === undefined) return false;
  return code === '' ? status === 401 : code === 'invalid_client' || code === 'unauthorized_client';
}

/** For the log. Never contains tokens or a person's claims, which the errors also carry. */
export function causeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const response = responseOf(error);
  const { error: code, error_description: description } = problemOf(error);
  const details = [
    error.cause instanceof Error ? causeOf(error.cause) : issuerMismatchIn(fieldsOf(error.cause)),
    response && `${response.url} answered ${response.status}`,
    code,
    description,
  ].flatMap((detail) => (typeof detail === 'string' ? [shortLine(detail, maxDetailChars)] : []));
  return [error.message, ...details].join(': ');
}

/** From the body, from the address of the return, or from the header `WWW-Authenticate`. */
function problemOf(error: unknown): Fields {
  const { cause } = fieldsOf(error);
  return Array.isArray(cause) ? fieldsOf(fieldsOf(cause[0]).parameters) : fieldsOf(error);
}

function responseOf(error: unknown): Response | undefined {
  const { response, cause } = fieldsOf(error);
  return [response, cause].find((each) => each instanceof Response);
}

function issuerMismatchIn({ attribute, body }: Fields): string | undefined {
  return attribute === 'issuer' ? `the provider calls itself ${String(fieldsOf(body).issuer)}` : undefined;
}

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}
