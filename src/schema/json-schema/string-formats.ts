/** The values of `format` that are checked up to draft 7. Later drafts define `format` as an annotation. */
import type { Draft } from './node';

const DATE = /^\d{4}-(?:0[1-9]|1[0-2])-(?!00)\d\d$/;
const DAYS_OF_MONTHS: readonly number[] = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
const TIME = /^([01]\d|2[0-3]):([0-5]\d):([0-5]\d|60)(?:\.\d+)?(?:[zZ]|([+-])([01]\d|2[0-3]):([0-5]\d))$/;
const MINUTES_PER_DAY = 24 * 60;
const HOSTNAME = /^(?:(?!-)[a-z\d-]{1,63}(?<!-)(?:\.|$))+$/i;
const OCTET = /^(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)$/;
const LOCAL_PART = /^(?:".*"|(?:[\w!#$%&'*+/=?^`{|}~\u0080-\uffff-]+(?:\.(?!$)|$))+)$/;
const NOT_IN_URI = /[^\w.~:/?#[\]@!$&'()*+,;=%\u00a1-\uffff-]|%(?![\da-f]{2})/i;

const twoDigitsAt = (text: string, at: number): number =>
  10 * (text.charCodeAt(at) & 15) + (text.charCodeAt(at + 1) & 15);

function isDate(text: string): boolean {
  if (!DATE.test(text)) return false;
  const year = 100 * twoDigitsAt(text, 0) + twoDigitsAt(text, 2);
  const month = twoDigitsAt(text, 5);
  const isLeapYear = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
  return twoDigitsAt(text, 8) <= (month === 2 && isLeapYear ? 29 : DAYS_OF_MONTHS[month - 1]!);
}

/** A leap second can only end a day in UTC. */
function isTime(text: string): boolean {
  if (!TIME.test(text)) return false;
  if (twoDigitsAt(text, 6) !== 60) return true;
  const [, hour, minute, , sign = '+', zoneHour = '0', zoneMinute = '0'] = TIME.exec(text)!;
  const zoneMinutes = Number(`${sign}1`) * (60 * Number(zoneHour) + Number(zoneMinute));
  return (60 * Number(hour) + Number(minute) - zoneMinutes + 1) % MINUTES_PER_DAY === 0;
}

const isDateTime = (text: string): boolean =>
  isDate(text.slice(0, 10)) && (text[10] === 'T' || text[10] === 't') && isTime(text.slice(11));

const isHostname = (text: string): boolean => text.length <= 253 && HOSTNAME.test(text);

function isIpv4(text: string): boolean {
  const octets = text.split('.', 5);
  return octets.length === 4 && octets.every((octet) => OCTET.test(octet));
}

const isIpv6 = (text: string): boolean => /^[\da-f:.]{2,45}$/i.test(text) && URL.canParse(`http://[${text}]`);

function isEmail(text: string): boolean {
  const at = text.lastIndexOf('@');
  if (at < 1 || text.length > 320) return false;
  if (!LOCAL_PART.test(text.slice(0, at))) return false;
  const domain = text.slice(at + 1);
  return isHostname(domain) || /^\[.+\]$/.test(domain) || isHostname(domain.replace(/[\u0080-\uffff]/g, 'x'));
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
