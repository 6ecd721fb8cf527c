/** The values of `format` that are checked up to draft 7. Later drafts define `format` as an annotation. */
import type { Draft } from './node';

const DATE = /^(\d{4})-(\d\d)-(\d\d)$/;
const TIME = /^([01]\d|2[0-3]):([0-5]\d):([0-5]\d|60)(?:\.\d+)?(?:[zZ]|([+-])([01]\d|2[0-3]):([0-5]\d))$/;
const MINUTES_PER_DAY = 24 * 60;
const LABEL = /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/i;
const OCTET = /^(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)$/;
const ATOM = /^[\w!#$%&'*+/=?^`{|}~\u0080-\uffff-]+$/;
const NOT_IN_URI = /[^\w.~:/?#[\]@!$&'()*+,;=%\u00a1-\uffff-]|%(?![\da-f]{2})/i;

function isDate(text: string): boolean {
  const [, year = 0, month = 0, day = 0] = DATE.exec(text)?.map(Number) ?? [];
  const isLeapYear = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
  const dayCount = [31, isLeapYear ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][month - 1] ?? 0;
  return day >= 1 && day <= dayCount;
}

/** A leap second can only end a day in UTC. */
function isTime(text: string): boolean {
  const [, hour, minute, second, sign = '+', zoneHour = '0', zoneMinute = '0'] = TIME.exec(text) ?? [];
  if (second !== '60') return second !== undefined;
  const zoneMinutes = Number(`${sign}1`) * (60 * Number(zoneHour) + Number(zoneMinute));
  return (60 * Number(hour) + Number(minute) - zoneMinutes + 1) % MINUTES_PER_DAY === 0;
}

const isDateTime = (text: string): boolean =>
  isDate(text.slice(0, 10)) && (text[10] === 'T' || text[10] === 't') && isTime(text.slice(11));

const isHostname = (text: string): boolean =>
  text.length <= 253 &&
  text
    .replace(/\.$/, '')
    .split('.')
    .every((label) => LABEL.test(label));

function isIpv4(text: string): boolean {
  const octets = text.split('.', 5);
  return octets.length === 4 && octets.every((octet) => OCTET.test(octet));
}

const isIpv6 = (text: string): boolean => /^[\da-f:.]{2,45}$/i.test(text) && URL.canParse(`http://[${text}]`);

function isEmail(text: string): boolean {
  const at = text.lastIndexOf('@');
  if (at < 1 || text.length > 320) return false;
  const [local, domain] = [text.slice(0, at), text.slice(at + 1)];
  const isLocalValid = /^".*"$/.test(local) || local.split('.').every((atom) => ATOM.test(atom));
  return isLocalValid && (/^\[.+\]$/.test(domain) || isHostname(domain.replace(/[\u0080-\uffff]/g, 'x')));
}

const isUriReference = (text: string): boolean => !NOT_IN_URI.test(text);
const isUri = (text: string): boolean => /^[a-z][a-z\d+.-]*:/i.test(text) && isUriReference(text);
const isJsonPointer = (text: string): boolean => text === '' || (text[0] === '/' && !/~(?![01])/.test(text));

/** Each test takes time in proportion to the text. The number is the first draft that has the format. */
const FORMATS: ReadonlyMap<string, readonly [(text: string) => boolean, Draft]> = new Map([
  ['date-time', [isDateTime, 4]],
  ['email', [isEmail, 4]],
  ['hostname', [isHostname, 4]],
  ['ipv4', [isIpv4, 4]],
  ['ipv6', [isIpv6, 4]],
  ['uri', [isUri, 4]],
  ['uri-reference', [isUriReference, 6]],
  ['json-pointer', [isJsonPointer, 6]],
  ['date', [isDate, 7]],
  ['time', [isTime, 7]],
]);

/** The test of a format, or null if the draft does not check it. */
export function formatTest(format: string, draft: Draft): ((text: string) => boolean) | null {
  const found = FORMATS.get(format);
  return found !== undefined && draft >= found[1] && draft <= 7 ? found[0] : null;
}
