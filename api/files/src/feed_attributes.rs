//! Columns of any format that become the attributes which product feeds read.

pub const CONDITION: &str = "Condition";

/// Each attribute with the names of its column, in which blanks stand for underscores too.
#[rustfmt::skip]
const ATTRIBUTES: [(&str, &str); 8] = [
    ("Brand", "brand|brand name|marke|marque|marca|merk|marka|品牌|ブランド|브랜드"),
    ("Material", "material|matière|materiale|materiaal|materiał|材质|素材|소재"),
    ("Pattern", "pattern|muster|motif|estampado|fantasia|padrão|patroon|wzór|图案|柄|패턴"),
    (CONDITION, "condition|product condition|item condition|zustand|condición|condizione|condição|conditie|成色|商品状况|\
        コンディション"),
    ("MPN", "mpn|manufacturer part number|manufacturer part number (mpn)|herstellernummer|référence fabricant|\
        referencia del fabricante|codice produttore|referência do fabricante|fabrikantcode|kod producenta|制造商零件号|\
        制造商零件编号|メーカー品番|제조사 부품 번호"),
    ("Gender", "gender|geschlecht|sexe|sexo|sesso|geslacht|płeć|性别|성별"),
    ("Age group", "age group|agegroup|altersgruppe|tranche d'âge|grupo de edad|fascia d'età|faixa etária|leeftijdsgroep|\
        grupa wiekowa|年龄段|年龄层|연령대"),
    ("Google product category", "google product category|google category"),
];
/// What Shopify, BigCommerce and WooCommerce's plug-ins for Google and Facebook put before these names.
const PREFIXES: [&str; 5] = ["google shopping / ", "gps ", "meta: wc gla ", "meta: wc facebook ", "meta: fb "];

/// Returns the name of the attribute that a column fills.
pub fn feed_attribute(key: &str) -> Option<&'static str> {
    let words: Vec<&str> = key.split([' ', '_']).filter(|word| !word.is_empty()).collect();
    let words = words.join(" ");
    let bare = PREFIXES.iter().find_map(|prefix| words.strip_prefix(prefix)).unwrap_or(&words);
    ATTRIBUTES.into_iter().find(|(_, names)| names.split('|').any(|name| name == bare)).map(|(name, _)| name)
}

/// Returns a value as feeds write it: `Used` is `used`.
pub fn feed_value(attribute: &str, value: String) -> String {
    if matches!(attribute, CONDITION | "Gender" | "Age group") { value.to_lowercase() } else { value }
}
