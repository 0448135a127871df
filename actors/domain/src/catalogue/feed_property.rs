//! The options and attributes that product feeds read, by their names in the built-in languages.

use crate::simplified::simplified;

/// Each element with its English name, and all its names in lower case and in simplified characters.
#[rustfmt::skip]
const PROPERTIES: [(&str, &str, &str); 10] = [
    ("g:brand", "Brand", "brand|vendor|marke|marque|marca|merk|marka|品牌|ブランド|브랜드|brand name"),
    ("g:color", "Color", "color|colour|farbe|couleur|colore|cor|kleur|kolor|颜色|色|カラー|색상"),
    ("g:size", "Size", "size|größe|grösse|taille|talla|taglia|tamanho|maat|rozmiar|尺码|尺寸|サイズ|사이즈"),
    ("g:material", "Material", "material|matière|materiale|materiaal|materiał|材质|素材|소재"),
    ("g:pattern", "Pattern", "pattern|muster|motif|estampado|fantasia|padrão|patroon|wzór|图案|柄|패턴"),
    ("g:gender", "Gender", "gender|geschlecht|sexe|sexo|sesso|geslacht|płeć|性别|适用性别|성별"),
    ("g:age_group", "Age group", "age group|altersgruppe|tranche d'âge|grupo de edad|fascia d'età|faixa etária|\
        leeftijdsgroep|grupa wiekowa|年龄段|年龄层|연령대|agegroup"),
    ("g:condition", "Condition", "condition|zustand|état|condición|condizione|condição|conditie|成色|商品状况|\
        コンディション|상품 상태|product condition|item condition"),
    ("g:mpn", "MPN", "mpn|herstellernummer|référence fabricant|referencia del fabricante|codice produttore|\
        referência do fabricante|fabrikantcode|kod producenta|制造商零件号|制造商零件编号|メーカー品番|\
        제조사 부품 번호|manufacturer part number|manufacturer part number (mpn)"),
    ("g:google_product_category", "Google product category", "google product category|google-produktkategorie|\
        catégorie de produits google|categoría de producto de google|categoria prodotto google|\
        categoria de produto google|google-productcategorie|kategoria produktu google|google 商品类别|\
        google 产品类别|google 商品カテゴリ|google 상품 카테고리|google category"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeedProperty {
    /// Such as `g:age_group`.
    pub element: &'static str,
    /// The attribute that an import fills, such as `Age group`.
    pub name: &'static str,
}

impl FeedProperty {
    /// `name` is in lower case, and has blanks for underscores.
    pub fn named(name: &str) -> Option<Self> {
        let name: String = name.chars().map(simplified).collect();
        // The first test is much faster, and rejects most names.
        let has_name = |names: &str| names.contains(&name) && names.split('|').any(|known| known == name);
        let (element, name, _) = PROPERTIES.into_iter().find(|(_, _, names)| has_name(names))?;
        Some(Self { element, name })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_finds_its_property() {
        for (element, name, names) in PROPERTIES {
            for known in names.split('|').chain([name.to_lowercase().as_str()]) {
                assert_eq!(FeedProperty::named(known), Some(FeedProperty { element, name }), "{known}");
            }
        }
        assert_eq!(FeedProperty::named("商品狀況").map(|property| property.name), Some("Condition"));
    }
}
