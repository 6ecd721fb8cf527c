/** The rules of compatibility, under the names that Confluent's registry reports. */
import type { Incompatibility } from '../format';

/** Each sentence continues "At <path>, ". The reader's schema must accept what the writer's accepts. */
const MESSAGES = {
  TYPE_CHANGED: "the reader's type differs from the writer's",
  TYPE_NARROWED: 'the reader accepts fewer types than the writer',
  SCHEMA_ADDED: 'the reader has a schema and the writer has none',
  ENUM_ARRAY_NARROWED: "the reader lacks some of the writer's values",
  ENUM_ARRAY_CHANGED: "the reader's values differ from the writer's",
  PATTERN_ADDED: 'the reader has a pattern and the writer has none',
  PATTERN_CHANGED: "the reader's pattern differs from the writer's",
  MULTIPLE_OF_ADDED: 'the reader requires a multiple and the writer does not',
  MULTIPLE_OF_EXPANDED: "the reader's factor is a multiple of the writer's",
  MULTIPLE_OF_CHANGED: "the reader's factor does not divide the writer's",
  UNIQUE_ITEMS_ADDED: 'the reader requires unique items and the writer does not',
  REQUIRED_ATTRIBUTE_ADDED: 'the reader requires a property that the writer may omit',
  DEPENDENCY_ARRAY_ADDED: 'the reader has a dependency that the writer lacks',
  DEPENDENCY_ARRAY_EXTENDED: "the reader's dependency requires more properties than the writer's",
  DEPENDENCY_ARRAY_CHANGED: "the reader's dependency requires other properties than the writer's",
  DEPENDENCY_SCHEMA_ADDED: 'the reader has a dependent schema that the writer lacks',
  ADDITIONAL_PROPERTIES_REMOVED: 'the reader forbids additional properties and the writer allows them',
  ADDITIONAL_PROPERTIES_NARROWED: 'the reader restricts additional properties and the writer does not',
  UNEVALUATED_PROPERTIES_REMOVED: 'the reader forbids unevaluated properties that the writer allows',
  UNEVALUATED_PROPERTIES_NARROWED: 'the reader restricts unevaluated properties more than the writer',
  OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL:
    "the reader declares a property for which the writer's open content model allows any value; " +
    'set additionalProperties to false in both, or use the compatibility policy LENIENT',
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL:
    "the reader requires a property for which the writer's open content model allows any value",
  REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL:
    'the reader requires a property without a default that the writer does not declare',
  REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL:
    'the reader requires a property without a default that the writer does not declare',
  PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL:
    "the reader's property rejects values that the writer's partially open content model allows",
  PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL: "the reader's closed content model lacks the writer's property",
  PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL:
    "the reader's partially open content model rejects values of the writer's property",
  ADDITIONAL_ITEMS_REMOVED: 'the reader forbids additional items and the writer allows them',
  ADDITIONAL_ITEMS_NARROWED: 'the reader restricts additional items and the writer does not',
  UNEVALUATED_ITEMS_REMOVED: 'the reader forbids unevaluated items that the writer allows',
  UNEVALUATED_ITEMS_NARROWED: 'the reader restricts unevaluated items more than the writer',
  ITEM_ADDED_TO_OPEN_CONTENT_MODEL:
    "the reader declares an item for which the writer's open content model allows any value",
  ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL:
    "the reader's item rejects values that the writer's partially open content model allows",
  ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL: "the reader's closed content model lacks the writer's item",
  ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL:
    "the reader's partially open content model rejects values of the writer's item",
  COMBINED_TYPE_CHANGED: 'the reader combines its subschemas in another way than the writer',
  COMBINED_TYPE_SUBSCHEMAS_CHANGED: "the writer's subschemas do not each have a compatible one in the reader",
  PRODUCT_TYPE_EXTENDED: "the reader's allOf has more subschemas than the writer's",
  SUM_TYPE_NARROWED: 'the reader has fewer alternatives than the writer',
  NOT_TYPE_EXTENDED: "the reader's not excludes more than the writer's",
  DECIMAL_SCALE_CHANGED: "the scale of the reader's decimal differs from the writer's",
  LOGICAL_TYPE_CHANGED: "the reader's title names another unit than the writer's",

  // Only strict checks report the rest.
  FORMAT_ADDED: 'the reader has a format and the writer has none',
  FORMAT_CHANGED: "the reader's format differs from the writer's",
  PATTERN_PROPERTIES_NARROWED:
    'the reader rejects properties that the writer allows, because of this pattern',
  PROPERTY_NAMES_NARROWED: 'the reader rejects property names that the writer allows',
  CONTAINS_NARROWED: 'the reader requires items that the writer need not have, or limits their number',
  CONDITION_CHANGED: "the reader's condition is new or differs from the writer's",
  ONE_OF_OVERLAPS: "a value may match several of the reader's alternatives, which oneOf forbids",
} as const;

export type Bound =
  | 'MAXIMUM'
  | 'MINIMUM'
  | 'EXCLUSIVE_MAXIMUM'
  | 'EXCLUSIVE_MINIMUM'
  | `${'MAX' | 'MIN'}_${'LENGTH' | 'ITEMS' | 'PROPERTIES' | 'CONTAINS'}`;

export type Rule = keyof typeof MESSAGES | `${Bound}_${'ADDED' | 'INCREASED' | 'DECREASED'}`;

/** What `compatibilityPolicy: LENIENT` accepts. */
export const LENIENT_RULES: ReadonlySet<Rule> = new Set<Rule>([
  'ADDITIONAL_PROPERTIES_NARROWED',
  'ADDITIONAL_PROPERTIES_REMOVED',
  'UNEVALUATED_PROPERTIES_NARROWED',
  'UNEVALUATED_PROPERTIES_REMOVED',
  'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL',
  'REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL',
  'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
  'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL',
  'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
]);

export interface Finding {
  readonly rule: Rule;
  /** Relative to the schemas that were compared; empty for themselves. */
  readonly path: string;
}

function boundMessage(rule: Rule): string {
  if (rule.endsWith('_ADDED')) return 'the reader has a limit that the writer lacks';
  return `the reader's limit is ${rule.endsWith('_INCREASED') ? 'higher' : 'lower'} than the writer's`;
}

export function describe({ path, rule }: Finding): Incompatibility {
  const reason = (MESSAGES as Partial<Record<Rule, string>>)[rule] ?? boundMessage(rule);
  return { rule, path: `#/${path}`, message: `At #/${path}, ${reason}.` };
}
