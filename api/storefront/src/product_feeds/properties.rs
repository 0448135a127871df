//! Reads a variant's options and attributes as the properties of an item, in the built-in languages.
//!
//! Both services take only fixed English values for three of them. Another value is sent as it is and
//! reported, because leaving out a condition would declare the goods as new.

use std::collections::BTreeMap;

use agora_domain::catalogue::FeedProperty;

use super::{kind::FeedService, missing::MissingDatum};

/// Terms of the feed, each with the words that mean it: in lower case, and separated by commas.
type Vocabulary = &'static [(&'static str, &'static str)];

/// Names with further meanings, such as the genre of a book. They count only with a known value.
const AMBIGUOUS_NAMES: Vocabulary = &[
    ("g:gender", "genre, género, genere"),
    ("g:age_group", "age, alter, âge, edad, età, idade, leeftijd, wiek, 适用年龄, 適用年齡, 対象年齢, 연령"),
    ("g:condition", "estado, stato, staat, stan, 状态, 狀態, 状態, 상태"),
];
const GENDERS: Vocabulary = &[
    (
        "female",
        "female, women, woman, women's, ladies, girls, damen, frauen, weiblich, mädchen, femme, \
         femmes, féminin, fille, mujer, femenino, niña, donna, femminile, bambina, mulher, senhora, \
         feminino, menina, dames, vrouw, meisjes, damskie, damski, damska, kobieta, 女, 女士, 女性, \
         女款, 女童, レディース, 여성, 여자",
    ),
    (
        "male",
        "male, men, man, men's, boys, herren, männer, männlich, jungen, homme, hommes, masculin, \
         garçon, hombre, masculino, uomo, maschile, homem, menino, heren, jongens, męskie, męski, \
         męska, mężczyzna, 男, 男士, 男性, 男款, 男童, メンズ, 남성, 남자",
    ),
    (
        "unisex",
        "unisex, unisexe, mixte, unissexo, unissex, uniseks, 中性, 男女通用, ユニセックス, 男女兼用, \
         남녀공용, 유니섹스",
    ),
];
const AGE_GROUPS: Vocabulary = &[
    (
        "newborn",
        "newborn, neugeborene, nouveau-né, recién nacido, neonato, recém-nascido, pasgeborenen, \
         noworodki, 新生儿, 新生兒, 新生児, 신생아",
    ),
    (
        "infant",
        "infant, baby, säuglinge, nourrisson, bébé, bebé, lattante, zuigelingen, niemowlęta, 婴儿, \
         嬰兒, 乳児, 영아",
    ),
    (
        "toddler",
        "toddler, kleinkinder, tout-petit, niños pequeños, prima infanzia, crianças pequenas, \
         peuters, małe dzieci, 幼儿, 幼兒, 幼児, 유아",
    ),
    (
        "kids",
        "kids, children, child, kinder, enfant, enfants, niños, bambini, criança, crianças, \
         kinderen, dzieci, 儿童, 兒童, キッズ, 子供, 아동, 어린이",
    ),
    (
        "adult",
        "adult, adults, teen, erwachsene, adulte, adultes, adulto, adultos, adulti, volwassenen, \
         dorośli, 成人, 大人, 성인",
    ),
];
const CONDITIONS: Vocabulary = &[
    ("new", "new, neu, neuf, nuevo, nuovo, novo, nieuw, nowy, nowe, 全新, 新品, 새 상품, 신품"),
    (
        "refurbished",
        "refurbished, generalüberholt, reconditionné, reacondicionado, ricondizionato, \
         recondicionado, gereviseerd, odnowiony, odnowione, 翻新, 整新品, 再生品, 整備済み, 리퍼, \
         리퍼비시",
    ),
    (
        "used",
        "used, second hand, pre-owned, gebraucht, occasion, d'occasion, usado, de segunda mano, \
         usato, gebruikt, tweedehands, używany, używane, 二手, 中古, 中古品, 중고",
    ),
];
/// The age groups that only Meta has.
const META_AGE_GROUPS: Vocabulary = &[("teen", "teen"), ("all ages", "all ages")];

const CLOTHING_CATEGORIES: &str = "clothing, shoes, bekleidung, kleidung, schuhe, vêtements, chaussures, ropa, prendas de vestir, \
     calzado, zapatos, abbigliamento, scarpe, vestuário, roupa, calçado, sapatos, kleding, schoenen, \
     odzież, ubrania, buty, obuwie, 服装, 服裝, 鞋, 鞋类, 鞋類, 衣料品, 衣類, 靴, 의류, 신발";
/// Clothing with its subcategories, and shoes, in Google's product taxonomy.
const CLOTHING_IDS: &str = "182, 187, 203, 204, 206, 207, 208, 209, 211, 212, 213, 214, 215, 1516, 1578, 1580, 1581, 1594, \
     1604, 1675, 1772, 1807, 1831, 2160, 2271, 2292, 2302, 2306, 2331, 2396, 2562, 2563, 2580, 2745, \
     2963, 3066, 3128, 3188, 3191, 3253, 3379, 3414, 3439, 3455, 3598, 3683, 3724, 3729, 3852, 3888, \
     3951, 3958, 4003, 5182, 5183, 5250, 5322, 5327, 5329, 5330, 5343, 5344, 5378, 5379, 5388, 5408, \
     5409, 5410, 5411, 5412, 5423, 5424, 5425, 5441, 5460, 5461, 5462, 5463, 5483, 5484, 5490, 5506, \
     5513, 5514, 5517, 5549, 5552, 5555, 5564, 5598, 5621, 5622, 5673, 5674, 5676, 5677, 5678, 5679, \
     5680, 5681, 5682, 5683, 5684, 5697, 5713, 5834, 5878, 5909, 5949, 6006, 6031, 6087, 6227, 6228, \
     6229, 7003, 7132, 7207, 7208, 7209, 7210, 7211, 7235, 7236, 7237, 7281, 7313, 8149, 8248, 499979";
const CLOTHING_SIZES: &str = "xxs, xs, s, m, l, xl, xxl, xxxl, 2xl, 3xl, 4xl";
const CLOTHING_NEEDS: [(&str, MissingDatum); 4] = [
    ("g:gender", MissingDatum::Gender),
    ("g:age_group", MissingDatum::AgeGroup),
    ("g:color", MissingDatum::Color),
    ("g:size", MissingDatum::Size),
];

pub struct ItemProperties<'a> {
    /// By the names of their elements.
    pub values: BTreeMap<&'static str, &'a str>,
    service: FeedService,
}

impl<'a> ItemProperties<'a> {
    pub fn new(service: FeedService) -> Self {
        Self { values: BTreeMap::from([("g:condition", "new")]), service }
    }

    /// Adds an option or attribute if it is a property, in place of an earlier one.
    pub fn add(&mut self, name: &str, value: &'a str) {
        let name = normalised(name);
        if let Some(FeedProperty { element, .. }) = FeedProperty::named(&name) {
            self.values.insert(element, self.fixed_value(element, value).unwrap_or(value));
        } else if let Some(element) = term_for(AMBIGUOUS_NAMES, &name)
            && let Some(value) = self.fixed_value(element, value)
        {
            self.values.insert(element, value);
        }
    }

    /// `shop_category` is a path such as `Women > Shoes`.
    pub fn gaps(&self, shop_category: &str) -> Vec<MissingDatum> {
        let mut gaps = Vec::new();
        for (element, value) in &self.values {
            let unknown = fixed_values(element).filter(|_| self.fixed_value(element, value).is_none());
            gaps.extend(unknown.map(|(_, datum)| datum));
        }

        if self.service == FeedService::Google && self.is_clothing(shop_category) {
            let absent = CLOTHING_NEEDS.iter().filter(|(element, _)| !self.values.contains_key(element));
            gaps.extend(absent.map(|(_, datum)| *datum));
        }
        gaps
    }

    fn fixed_value(&self, element: &str, value: &str) -> Option<&'static str> {
        let (vocabulary, datum) = fixed_values(element)?;
        let value = normalised(value);
        let is_metas_age = self.service == FeedService::Meta && datum == MissingDatum::ValidAgeGroup;
        term_for(META_AGE_GROUPS, &value).filter(|_| is_metas_age).or_else(|| term_for(vocabulary, &value))
    }

    /// Google classifies an item without its category by itself, so other signs of clothing count too.
    fn is_clothing(&self, shop_category: &str) -> bool {
        let names_clothing = |path: &str| path.split('>').any(|name| has_word(CLOTHING_CATEGORIES, &normalised(name)));
        if let Some(category) = self.values.get("g:google_product_category") {
            return has_word(CLOTHING_IDS, category.trim()) || names_clothing(category);
        }

        let is_worn = |size: &&str| self.values.contains_key("g:gender") || has_word(CLOTHING_SIZES, &normalised(size));
        names_clothing(shop_category) || self.values.get("g:size").is_some_and(is_worn)
    }
}

/// Returns the values that an element may have, and the gap that another value is.
fn fixed_values(element: &str) -> Option<(Vocabulary, MissingDatum)> {
    match element {
        "g:gender" => Some((GENDERS, MissingDatum::ValidGender)),
        "g:age_group" => Some((AGE_GROUPS, MissingDatum::ValidAgeGroup)),
        "g:condition" => Some((CONDITIONS, MissingDatum::ValidCondition)),
        _ => None,
    }
}

fn normalised(text: &str) -> String {
    text.trim().to_lowercase().replace('_', " ").replace('’', "'")
}

fn term_for(vocabulary: Vocabulary, word: &str) -> Option<&'static str> {
    vocabulary.iter().find(|(_, words)| has_word(words, word)).map(|(term, _)| *term)
}

/// The first test is much faster, and rejects most words.
fn has_word(words: &str, word: &str) -> bool {
    words.contains(word) && words.split(',').any(|known| known.trim_start() == word)
}
